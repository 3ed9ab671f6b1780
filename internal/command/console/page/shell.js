// Writes a replay as a shell script.

import { textOf } from './format.js'

/** @param {string} word */
const quote = word => /^[\w.,:=/@-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`

/** @param {Replay} replay @param {Setup} setup */
export function shellScript({ brokers, controllers, steps, kinds }, setup) {
  /** @type {(scope: string, configs?: Strings) => string[]} */
  const set = (scope, configs = {}) => Object.entries(configs).map(config => quote(`--set=${scope}${config.join('=')}`))
  const options = [
    `--broker-ids=${brokers}`, controllers > 1 && `--controllers=${controllers}`, setup.kafka_timings && '--timings=kafka',
    setup.version && quote(`--kafka-version=${setup.version}`),
    ...set('', setup.configs), ...brokers.flatMap(id => set(`${id}:`, setup.broker_configs[id])), ...set('controller:', setup.controller_configs),
    kinds.length > 0 && `--fail-on=${kinds}`,
  ].filter(Boolean)
  const body = steps.flatMap(s => [s.note && `# ${s.note}`, s.verb && (s.isOff ? '# ' : '') + command(s) + (s.optional ? ' || true' : '')]).filter(Boolean).join('\n')
  let end = 'STEPS'
  while (body.includes(end)) end += '_'
  return `#!/bin/sh
# Runs on a new cluster.${kinds.length > 0 ? ` The exit code is 3 if records are ${kinds.join(' or ')}.` : ''}
minikafka run ${options.join(' ')} -- sh -e <<'${end}'
${body}
${end}
`
}

/** @param {Step} step */
function command({ verb, args, flags = {}, configs = [], records = [] }) {
  if (verb === 'status') return 'minikafka status >/dev/null'
  const options = [...Object.entries(flags).map(([name, value]) => `--${name}=${value}`), ...configs.map(config => `--set=${config}`)]
  const values = records.flatMap(r => r.Key === null && !r.Headers?.length && r.Value && textOf(r.Value) || [])
  /** @type {(options: string[], args: string[]) => string} */
  const line = (options, args) => ['minikafka', verb, ...[...options, ...args.some(a => a.startsWith('-')) ? ['--'] : [], ...args].map(quote)].join(' ')
  if (values.length === records.length) return line(options, [...args, ...values])
  const objects = records.map(r => JSON.stringify({
    ...member('key', r.Key), ...member('value', r.Value), headers: r.Headers?.map(x => ({ key: x.Key, ...member('value', x.Value) })),
  }))
  return `printf '%s\\n' ${objects.map(quote).join(' ')} | ${line([...options, '--format=json'], args)}`
}

/** @param {string} name @param {Bytes} bytes */
function member(name, bytes) {
  const text = bytes && textOf(bytes)
  return text === undefined ? { [`${name}_base64`]: bytes } : { [name]: text }
}
