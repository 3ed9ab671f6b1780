// Builds the page from nodes. Strings always become text.

/** @typedef {Record<string, string | number | boolean | undefined | ((event: Event) => unknown)>} Attributes */

const handlers = /** @type {const} */ (['onclick', 'onchange', 'oninput', 'onsubmit'])

/** Makes an element, such as "p.note". @param {string} selector @param {Attributes} attributes @param {Child[]} children */
export function h(selector, attributes = {}, ...children) {
  const [tag, ...classes] = selector.split('.')
  const element = ['svg', 'path'].includes(tag) ? document.createElementNS('http://www.w3.org/2000/svg', tag) : document.createElement(tag)
  element.classList.add(...classes.filter(Boolean))
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === 'function') Object.assign(element, { [name]: value })
    else if (value !== false && value !== undefined) element.setAttribute(name, String(value))
  }
  element.append(...nodes(children))
  return element
}

/** @param {Child} child @returns {Node[]} */
function nodes(child) {
  if (Array.isArray(child)) return child.flatMap(nodes)
  if (child === false || child === null || child === undefined) return []
  return [child instanceof Node ? child : new Text(String(child))]
}

/** Changes only what differs, so that focus, selections and typed text stay. @param {Element} parent @param {Child} content */
export function patch(parent, content) {
  const wanted = nodes(content)
  wanted.forEach((node, i) => {
    const old = parent.childNodes[i]
    if (!old) parent.append(node)
    else if (old instanceof HTMLElement && node instanceof HTMLElement && old.tagName === node.tagName && old.id === node.id) update(old, node)
    else if (!old.isEqualNode(node)) old.replaceWith(node)
  })
  while (parent.childNodes.length > wanted.length) parent.lastChild?.remove()
}

/** @param {HTMLElement} old @param {HTMLElement} fresh */
function update(old, fresh) {
  const kept = ['open', old.hasAttribute('aria-busy') && old.textContent === fresh.textContent && 'aria-busy']
  for (const name of old.getAttributeNames()) if (!fresh.hasAttribute(name) && !kept.includes(name)) old.removeAttribute(name)
  for (const { name, value } of fresh.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value)
  for (const name of handlers) if (old[name] !== fresh[name]) Object.assign(old, { [name]: fresh[name] })
  patch(old, [...fresh.childNodes])
  const chosen = fresh.getAttribute('value') ?? ''
  if (old instanceof HTMLSelectElement && old.value !== chosen) old.value = chosen
}

/** @param {string} id */
export const byId = id => /** @type {HTMLElement} */ (document.getElementById(id))

/** @param {Child} text @param {() => unknown} action @param {Attributes} [attributes] */
export const button = (text, action, attributes) => h('button', { type: 'button', onclick: event => attempt(event, action), ...attributes }, text)

/** A button that turns a page, and so may be clicked in quick succession. @param {string} text @param {boolean} isPossible @param {() => unknown} action */
export const pager = (text, isPossible, action) => button(text, action, { class: 'pager', 'aria-disabled': !isPossible })

// The first click of a double click can put another button under the pointer. A held key can do the same to the focus.
addEventListener('click', event => {
  if (event.detail < 2 || !(event.target instanceof Element) || !event.target.closest('button:not(.pager)')) return
  event.preventDefault()
  event.stopPropagation()
}, { capture: true })
addEventListener('keydown', event => event.repeat && event.key === 'Enter' && !(event.target instanceof HTMLTextAreaElement) && event.preventDefault())

/** @param {Child} title @param {Child} tools @param {Child[]} content */
export const card = (title, tools, ...content) => h('section.card', {}, h('div.title', {}, h('h2', {}, title), tools), content)

/** @param {Child[]} text */
export const note = (...text) => h('p.note', {}, text)

/** @param {Child} text @param {string} tone */
export const badge = (text, tone = '') => h(`span.badge.${tone}`, {}, text)

/** @param {string} label @param {Child} control @param {string} [help] */
export const field = (label, control, help) => h('div.field', {}, h('label', {}, h('span', {}, label), control), help && h('small', {}, help))

/** @param {string} name @param {(string | number)[]} options @param {string | number} value @param {(value: string) => void} [choose] */
export const select = (name, options, value = options[0], choose) => field(name, h('select',
  { name, value, title: value, 'aria-label': name, onchange: event => choose?.(/** @type {HTMLSelectElement} */ (event.target).value) },
  options.map(option => h('option', { selected: option === value }, option))))

/** @param {string[]} heads @param {Child[][]} rows */
export const table = (heads, rows) => h('div.scroll', {}, h('table', {},
  h('thead', {}, h('tr', {}, heads.map(head => h('th', {}, head)))),
  h('tbody', {}, rows.map(row => h('tr', {}, row.map(cell => h('td', {}, cell)))))))

/** @param {EventTarget | null} element a form */
export const valuesOf = element => /** @type {Strings} */ (Object.fromEntries(new FormData(/** @type {HTMLFormElement} */ (element))))

/** @param {string} id @param {(values: Strings) => unknown} submit @param {Child[]} content */
export const form = (id, submit, ...content) => h('form', {
  id,
  onsubmit: event => {
    event.preventDefault()
    attempt(event, () => submit(valuesOf(event.target)))
  },
}, content)

/** @param {string} title @param {Child[]} content */
export function dialog(title, ...content) {
  const opener = document.activeElement?.id ?? '' // Its row may move meanwhile, and then has a new button.
  const onclose = () => {
    element.remove()
    document.getElementById(opener)?.focus({ preventScroll: true })
  }
  const element = /** @type {HTMLDialogElement} */ (h('dialog', { 'aria-label': title, onclose },
    h('h2', {}, title), content, button('Close', () => element.close(), { class: 'close' })))
  document.body.append(element)
  element.showModal()
  return element
}

/** Opens a form, which stays open if submit fails. @param {string} title @param {string} action @param {Child} fields @param {(values: Strings) => unknown} submit */
export function ask(title, action, fields, submit) {
  const problem = h('p.problem', { role: 'alert' })
  const element = dialog(title, form('question', async values => {
    patch(problem, [])
    try {
      await submit(values)
      element.close()
    } catch (error) {
      if (!problem.isConnected) throw error
      patch(problem, explain(error))
    }
  }, h('div.fields', {}, fields), problem, h('button.primary', {}, action),
  h('span.note.while-busy', {}, 'Waiting for the cluster. This goes on if you close the dialog.')))
}

/** @param {unknown} error */
export const explain = error => error instanceof Error ? error.message : String(error)

/** Runs the action of a button or a form. Until it ends, the control is busy, and ignores further events. @param {Event} event @param {() => unknown} action */
async function attempt(event, action) {
  const control = /** @type {Element} */ (event.currentTarget)
  if (control.ariaBusy || control.ariaDisabled) return
  control.ariaBusy = 'true'
  try {
    await action()
  } catch (error) {
    toast(explain(error), 'bad')
  } finally {
    control.ariaBusy = null
  }
}

let toastTimer = 0

/** @param {string} text */
export function toast(text, tone = '') {
  Object.assign(byId('toast'), { textContent: text, className: tone })
  clearTimeout(toastTimer)
  toastTimer = setTimeout(() => patch(byId('toast'), []), tone ? 12000 : 4000)
}
