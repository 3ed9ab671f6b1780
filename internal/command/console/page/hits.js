// Shows where a search has found its text.

import { h } from './dom.js'
import { base64Of, preview, previewBytes } from './format.js'

/** How many bytes an excerpt shows before the hit. */
const contextBytes = 24

/** A text as it is, and as JSON usually writes it. @param {string} text */
function spellings(text) {
  const quoted = JSON.stringify(text).slice(1, -1)
  const ascii = quoted.replace(/[^ -~]/g, unit => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
  return text ? [text, quoted, ascii] : []
}

/** Marks each occurrence of a text. @param {string} content @param {string} text */
export function highlight(content, text) {
  const hit = spellings(text).find(spelling => content.includes(spelling))
  return hit ? content.split(hit).map((part, i) => [i > 0 && h('mark', {}, hit), part]) : content
}

/** Returns the first occurrence of a text, in bytes. @param {Bytes} bytes @param {string} text */
export function findHit(bytes, text) {
  const all = text ? atob(bytes ?? '') : ''
  const hit = spellings(text).map(spelling => atob(base64Of(spelling))).find(spelling => all.includes(spelling))
  return hit === undefined ? undefined : { start: all.indexOf(hit), end: all.indexOf(hit) + hit.length }
}

/** Previews the part of a key or a value that has a text, or else its beginning. @param {Bytes} bytes @param {string} text */
export function excerpt(bytes, text) {
  const hit = findHit(bytes, text)
  if (!hit || hit.end <= previewBytes || hit.start === 0) return highlight(preview(bytes), text)
  const wholeCharacters = atob(bytes ?? '').slice(Math.max(0, hit.start - contextBytes)).replace(/^[\x80-\xbf]{1,3}/, '')
  return [hit.start > contextBytes && '…', highlight(preview(btoa(wholeCharacters)), text)]
}
