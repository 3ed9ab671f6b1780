// Turns bytes, numbers and times into text, and back.

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
const numbers = new Intl.NumberFormat('en', { maximumFractionDigits: 1 })

/** @param {string} base64 */
export const bytesOf = base64 => Uint8Array.from(atob(base64), c => c.charCodeAt(0))

/** @param {string} text */
export const base64Of = text => btoa(Array.from(new TextEncoder().encode(text), b => String.fromCharCode(b)).join(''))

/** @param {number} byte */
export const hex = byte => byte.toString(16).padStart(2, '0')

/** Returns undefined for binary data. @param {string} base64 @param {boolean} cut whether the last character may be incomplete */
export function textOf(base64, cut = false) {
  try {
    const text = (cut ? new TextDecoder('utf-8', utf8) : utf8).decode(bytesOf(base64), { stream: cut })
    return /[^\P{Cc}\t\r\n]/u.test(text) ? undefined : text
  } catch {
    return undefined
  }
}

/** @param {Uint8Array} bytes */
const hexOf = bytes => Array.from(bytes, hex).join(' ')

/** Replaces what is not printable ASCII with dots. @param {Uint8Array} bytes */
const readable = bytes => Array.from(bytes, b => b >= 0x20 && b < 0x7f ? String.fromCharCode(b) : '.').join('')

/** Shows binary data as rows of an offset, 16 bytes, and their readable parts. @param {Uint8Array} bytes */
const dump = bytes => Array.from({ length: Math.ceil(bytes.length / 16) }, (_, i) => {
  const row = bytes.subarray(16 * i, 16 * (i + 1))
  return `${(16 * i).toString(16).padStart(4, '0')}  ${hexOf(row).padEnd(47)}  ${readable(row)}`
}).join('\n')

const schemaHeaderBytes = 5

/**
 * Splits off the header of a Schema Registry: a zero, and an id in four bytes. Eight bytes are more likely a number.
 * @param {Bytes} bytes
 */
export function splitSchema(bytes) {
  const all = atob(bytes ?? ''), header = bytesOf(btoa(all.slice(0, schemaHeaderBytes)))
  if (all.length <= schemaHeaderBytes || all.length === 8 || !all.startsWith('\0\0')) return { rest: bytes }
  const id = new DataView(header.buffer).getUint32(1)
  return id > 0 ? { id, rest: btoa(all.slice(schemaHeaderBytes)) } : { rest: bytes }
}

/** @param {Bytes} bytes */
export const show = (bytes, cut = false) => bytes === null ? 'null' : textOf(bytes, cut) ?? dump(bytesOf(bytes))

export const previewBytes = 78

/** Shows the first bytes: as text, or else their readable parts after a schema id or eight bytes in hexadecimal. @param {Bytes} bytes */
export function preview(bytes) {
  if (bytes === null) return 'null'
  const start = bytes.slice(0, previewBytes / 3 * 4), cut = start !== bytes, binary = bytesOf(start)
  const { id, rest } = splitSchema(start)
  const words = (/** @type {Uint8Array} */ some) => readable(some).replace(/\.{4,}/g, '...')
  const text = id ? `schema ${id} | ${textOf(rest, cut) ?? words(bytesOf(rest))}`
    : textOf(start, cut) ?? `0x${hexOf(binary.subarray(0, 8))}${binary.length > 8 ? ' …' : ''} | ${words(binary)}`
  return cut ? text + '…' : text
}

/** Indents JSON, and leaves other text alone. JSON.stringify would round large numbers. @param {string} text */
export function indent(text) {
  try {
    JSON.parse(text)
  } catch {
    return text
  }
  let depth = 0
  const line = (/** @type {number} */ change) => '\n' + '  '.repeat(Math.min(20, depth += change))
  return text.replace(/"(?:[^"\\]|\\.)*"|\{\}|\[\]|[{}[\],:\s]/g, token => {
    if (token === '{' || token === '[') return token + line(1)
    if (token === '}' || token === ']') return line(-1) + token
    return token === ',' ? token + line(0) : token === ':' ? ': ' : token.trim()
  })
}

/** @param {number} n */
export const number = n => numbers.format(n)

/** @param {number} n @param {string} noun */
export const count = (n, noun) => `${number(n)} ${noun}${n === 1 ? '' : 's'}`

/** Writes a size such as 1.5 MB. @param {number} bytes */
export function size(bytes) {
  const units = ['B', 'kB', 'MB', 'GB'], unit = Math.max(0, units.findLastIndex((_, i) => bytes >= 1000 ** i))
  return `${number(bytes / 1000 ** unit)}\u00a0${units[unit]}`
}

/** The time zone of all times that the page shows and takes: the browser's. */
export const zone = Intl.DateTimeFormat().resolvedOptions().timeZone

/** Writes a time such as 2026-01-31 12:00:00.000. @param {string | number} time */
export function dateTime(time) {
  const date = new Date(time), local = new Date(+date - date.getTimezoneOffset() * 60000)
  return isNaN(+local) ? String(time) : local.toJSON().replace('T', ' ').replace('Z', '')
}

/** Reads the field of a time, whose year a browser pads with zeros, and lets grow to six digits. @param {string} text */
export function timeOf(text) {
  if (!/^\d{4}-/.test(text)) throw new Error(`${text.replace('T', ' ')} is not a valid time: write a year with four digits.`)
  if (Date.parse(text) < 0) throw new Error(`${text.replace('T', ' ')} is before 1970, when Kafka's time begins: correct the year.`)
  return new Date(text)
}

/** Writes a time without its milliseconds. @param {string | number} time */
export const toTheSecond = time => dateTime(time).replace(/\.\d+$/, '')

/** @param {{topic?: string, partition: number}} p */
export const nameOf = p => p.partition < 0 ? `${p.topic}` : `${p.topic}/${p.partition}`

/** @param {Producer} producer */
export const acksOf = producer => producer.acks < 0 ? 'all' : String(producer.acks)

/** Splits name=value. @param {string} text */
export function pair(text) {
  const at = text.indexOf('=')
  return [text.slice(0, at), text.slice(at + 1)]
}

/** Returns the lines of a field that has name=value in each. @param {string} label @param {string} text */
export function settings(label, text) {
  const lines = text.split(/\r?\n/).filter(line => line.trim()), wrong = lines.find(line => line.indexOf('=') < 1)
  if (wrong) throw new Error(`${label}: write name=value instead of "${wrong}".`)
  return lines
}

/** Shortens a text to one line of a message. @param {string} text */
export const brief = (text, length = 160) => text.split('\n')[0].replace(new RegExp(`^(.{${length}}).+`, 'u'), '$1…')
