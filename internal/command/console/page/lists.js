// Long lists: a filter, and a table that scrolls by itself, so that what follows it stays in view.

import { field, h, note, table } from './dom.js'
import { count, number } from './format.js'
import { redraw } from './state.js'

/** The filter of each list, by what it lists. @type {Strings} */
const filters = {}

/** @param {string} noun */
export const filterOf = noun => filters[noun] ?? ''

/** @param {string} noun @param {string} placeholder @param {() => unknown} changed */
export const filterField = (noun, placeholder, changed = redraw) => h('div.filter', {}, field('Filter', h('input', {
  type: 'search', placeholder, value: filterOf(noun),
  oninput: event => {
    filters[noun] = /** @type {HTMLInputElement} */ (event.target).value
    changed()
  },
})))

/**
 * Returns the items whose names have each word of the filter, in any case.
 * @template Item @param {string} noun @param {Item[]} all @param {(item: Item) => string[]} names
 */
export function filtered(noun, all, names) {
  const words = filterOf(noun).toLowerCase().split(/\s+/)
  return all.filter(item => words.every(word => names(item).some(name => name.toLowerCase().includes(word))))
}

/** @param {string} noun @param {number} total how many there are without the filter @param {string[]} heads @param {Child[][]} rows */
export const list = (noun, total, heads, rows) => [
  h('div.list', {}, table(heads, rows)),
  note(rows.length === total ? count(total, noun) : `${number(rows.length)} of ${count(total, noun)}; ${number(total - rows.length)} left out`),
]
