// Leads from a call that someone has guessed to the right one. The signatures come from index.d.ts.
const { builtin } = require('./real.js')
const { readFileSync } = builtin('node:fs')
const { join } = builtin('node:path')

/** @type {Record<string, string[]>} */
const usualWords = {
  // Generated usual words: go test ./cmd/minikafka/packages -update
  admin: ['config', 'bootstrap'],
  alter: ['config', 'topics'],
  assert: ['require', 'expect'],
  brokers: ['status', 'bootstrap'],
  committed: ['groups'],
  config: ['topics'],
  configure: ['config', 'topics'],
  consume: ['records'],
  consumer: ['records', 'groups', 'bootstrap'],
  create: ['topics'],
  describe: ['partition', 'status', 'groups'],
  down: ['shutdown', 'crash', 'close'],
  election: ['elect'],
  fail: ['fault', 'crash'],
  fetch: ['records'],
  freeze: ['pause'],
  inject: ['fault', 'accident'],
  isr: ['partition', 'status'],
  kill: ['crash'],
  lag: ['groups'],
  list: ['topics', 'groups', 'status'],
  lost: ['audit'],
  messages: ['records'],
  metadata: ['partition', 'status'],
  missing: ['find', 'audit'],
  network: ['isolate', 'split'],
  offline: ['partition', 'status'],
  offsets: ['groups'],
  producer: ['produce', 'bootstrap'],
  publish: ['produce'],
  read: ['records'],
  recover: ['restart'],
  replicas: ['partition', 'followers', 'status'],
  report: ['audit'],
  revive: ['restart'],
  send: ['produce'],
  start: ['serve', 'restart'],
  stop: ['shutdown', 'crash', 'close'],
  tail: ['records'],
  topic: ['topics', 'partition'],
  unclean: ['elect', 'config'],
  unpause: ['resume'],
  up: ['serve', 'restart'],
  values: ['records'],
  write: ['produce'],
  // End of generated usual words.
}

/** The properties by which await, test runners and printers find out what an object is. */
const probes = /^([^a-z]|(then|to[A-Z].*|is[A-Z]\w*(Function|Matcher)|asymmetricMatch|node(Type|Name)|tagName|hasAttribute|inspect|href|length|size)$)/

const mostSuggestions = 4

/**
 * The declarations of the members of a class or an interface, by their names.
 * @param {string} type
 * @returns {Map<string, string>}
 */
function members(type) {
  const source = readFileSync(join(__dirname, 'index.d.ts'), 'utf8')
  const [, body = ''] = new RegExp(`^export \\w+ ${type} [^]*?{([^]*?)^}`, 'm').exec(source) ?? []
  return new Map([...body.matchAll(/^ {2}(?:readonly )?((\w+)[(<?:].*)/gm)].map(([, declaration, name]) => [name, declaration]))
}

/**
 * Adds the names of its options to the declaration of a method.
 * @param {string} declaration
 */
function withOptions(declaration) {
  const types = declaration.match(/\b[A-Z]\w+Options\b/g) ?? []
  return [declaration, ...types.map((type) => `${type} has: ${[...members(type).keys()].join(', ')}`)].join('\n')
}

/** @param {string} name */
const words = (name) => (name.match(/[A-Z]?[a-z]+|[A-Z]+/g) ?? []).map((word) => word.toLowerCase())

/**
 * Reports whether two words are the same but for a plural, or for one slip of the fingers.
 * @type {(a: string, b: string) => boolean}
 */
function nearly(a, b) {
  /** @param {string} word */
  const forms = (word) => word.length < 5 ? [word] : [word, ...[...word].map((_, i) => word.slice(0, i) + word.slice(i + 1))]
  return forms(a).some((form) => forms(b).includes(form))
}

/**
 * The names that share most words with a guess, also nearly or under another word.
 * @type {(guess: string, names: string[]) => string[]}
 */
function similar(guess, names) {
  /** @param {string} name */
  const likeness = (name) => {
    /** @param {string} word */
    const has = (word) => words(name).some((own) => nearly(word, own))
    /** @param {string} word */
    const hasOther = (word) => Object.hasOwn(usualWords, word) && usualWords[word].some(has)
    const found = words(guess).reduce((sum, word) => sum + (has(word) ? 1 : 0.9 * Number(hasOther(word))), 0)
    return found - words(name).length / 100
  }
  return names.filter((name) => likeness(name) > 0).sort((a, b) => likeness(b) - likeness(a)).slice(0, mostSuggestions)
}

/** @type {(type: string, guess: string) => string} */
function advice(type, guess) {
  if (type === 'Node' && guess === 'id') return 'To get the id of a leader, await leader() or waitLeader().'
  const own = members(type)
  const all = new Map(own)
  if (type === 'Cluster') for (const [name, declaration] of members('Node')) all.set(`broker.${name}`, `broker(id).${declaration}`)
  const best = similar(guess, [...all.keys()]).map((name) => `\n  ${all.get(name)}`)
  return `${best.length ? `You may mean:${best.join('')}\n` : ''}It has: ${[...own.keys()].join(', ')}`
}

/**
 * Makes an object warn when someone reads a property that it lacks. The result is still undefined.
 * @template {object} T
 * @param {T} object or the prototype of a class
 * @param {string} type its name in index.d.ts
 * @returns {T}
 */
function warnOfUnknown(object, type) {
  return Object.setPrototypeOf(object, new Proxy({}, {
    get(base, name, receiver) {
      const isGuess = typeof name === 'string' && !(name in base) && !probes.test(name)
      if (isGuess) console.warn(`minikafka: ${type} has no '${name}'. ${advice(type, name)}`)
      return Reflect.get(base, name, receiver)
    },
  }))
}

/** The errors that show a signature already. A method may have called another. */
const explained = new WeakSet()

/**
 * Makes the methods of a class show their signature when they reject their arguments.
 * @param {any} prototype
 * @param {string} type its name in index.d.ts
 */
function explainArguments(prototype, type) {
  for (const name of Object.getOwnPropertyNames(prototype).filter((name) => !['constructor', 'run'].includes(name))) {
    const method = Object.getOwnPropertyDescriptor(prototype, name)?.value
    if (!method) continue // a getter
    /** @param {any} error */
    const explain = (error) => {
      const isUsage = error instanceof TypeError || error?.code === 2 // the command's exit code
      if (isUsage && !explained.has(error)) {
        explained.add(error)
        const message = `${error.message}\nThe method is ${withOptions(members(type).get(name) ?? name)}`
        Object.assign(error, { message, stack: error.stack.replace(error.message, () => message) })
      }
      throw error
    }
    prototype[name] = function (/** @type {unknown[]} */ ...args) {
      const result = method.apply(this, args)
      return result instanceof Promise ? result.catch(explain) : result
    }
  }
}

/**
 * Warns of the options of a cluster that are not known.
 * @type {(options: object, known: string[]) => void}
 */
function warnOfOptions(options, known) {
  for (const name of Object.keys(options).filter((name) => !known.includes(name))) {
    const [meant] = /config/i.test(name) ? ['configs'] : similar(name, known)
    const hint = meant ? `Did you mean '${meant}'?` : "Kafka's configs belong into configs, as in configs: { 'min.insync.replicas': 2 }."
    console.warn(`minikafka: the unknown option '${name}' is ignored. ${hint} The options are ${known.join(', ')}.`)
  }
}

module.exports = { explainArguments, warnOfOptions, warnOfUnknown }
