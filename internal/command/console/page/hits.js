// Shows where a search has found its text.

import { h } from './dom.js'
import { base64Of, preview, previewBytes } from './format.js'

/** How many bytes an excerpt shows before the hit. */
const contextBytes = 24

/** Writes a text with JSON's escapes, which a pattern also understands. @param {string} text */
const escaped = text => text.replace(/[^]/g, unit => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)

/** Matches a text whose characters may have any of JSON's escapes. @param {string} text @param {(char: string) => string} encode */
const patternOf = (text, encode = char => char) => new RegExp(`(${[...text].map(char => {
  const short = char === '/' ? '\\/' : encode(JSON.stringify(char).slice(1, -1))
  const spellings = new Set([short, escaped(char), escaped(char).replace(/[a-f]/g, digit => digit.toUpperCase()), encode(char)])
  return `(?:${[...spellings].map(escaped).join('|')})`
}).join('')})`)

/** Marks each occurrence of a text. @param {string} content @param {string} text */
export const highlight = (content, text) => text ? content.split(patternOf(text)).map((part, i) => i % 2 ? h('mark', {}, part) : part) : content

/** Returns the first occurrence of a text, in bytes. @param {Bytes} bytes @param {string} text */
export function findHit(bytes, text) {
  const hit = text && patternOf(text, char => atob(base64Of(char))).exec(atob(bytes ?? ''))
  return hit ? { start: hit.index, end: hit.index + hit[0].length } : undefined
}

/** Previews the part of a key or a value that has a text, or else its beginning. @param {Bytes} bytes @param {string} text */
export function excerpt(bytes, text) {
  const hit = findHit(bytes, text)
  if (!hit || hit.end <= previewBytes || hit.start === 0) return highlight(preview(bytes), text)
  const wholeCharacters = atob(bytes ?? '').slice(Math.max(0, hit.start - contextBytes)).replace(/^[\x80-\xbf]{1,3}/, '')
  return [hit.start > contextBytes && '…', highlight(preview(btoa(wholeCharacters)), text)]
}
