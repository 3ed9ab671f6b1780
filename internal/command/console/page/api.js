// Asks the server, once or again and again.

/** @template {keyof Answers} Name @param {Name} name @param {object} query @param {AbortSignal} [signal] @returns {Promise<Answers[Name]>} */
export async function api(name, query = {}, signal) {
  const response = await fetch(`api/${name}`, { method: 'POST', body: JSON.stringify(query), signal }).catch(cause => {
    throw new Error('The cluster does not respond.', { cause })
  })
  if (!response.ok) throw new Error(reword(await response.text()))
  return response.json()
}

/** Turns Go's ClientID into the name of its field on the page, client-id. @param {string} name */
const fieldOf = name => name.replace(/([a-z])([A-Z])/g, '$1-$2').toLowerCase().replace(/s$/, '')

/** Rewords an error for the page, which has fields and buttons instead of flags and Go's names, and shows the status itself. @param {string} error */
export const reword = error => error
  .replace(/; the cluster now:.*/s, '')
  .replace(/minikafka: (bad argument: )?|: see minikafka [a-z ]+$/gm, '')
  .replace(/^(--|(Chaos|Delay|Disk|Lose|Split): )/, '')
  .replace(/^For is|\bFor$/, words => words.replace('For', 'time'))
  .replace(/Fault\.(\w+)(.*)/g, (_, name, rest) => fieldOf(name) + rest.replace(/, (\w+) or Handle$/, ' or $1').replace(/\b(Error|Delay[A-Z]\w+)\b/g, fieldOf))
  .replace(/\b(Restart|Resume|Crash|PowerOff|Shutdown)\b/g, fieldOf)
  .replace('faults: connection closed on purpose', 'a fault has closed the connection')
  .replace('AddBroker', 'add')
  .replace('Disk(Disk{})', 'disk')

const patienceMs = 3000

/** Repeats a step while the page is visible, and knows how current its result is. */
export class Loop {
  /** The error of the last step. @type {unknown} */
  error
  /** Whether the step is taking unusually long. */
  isLate = false
  /** When a step has last succeeded. */
  answeredMs = Date.now()
  #round = new AbortController()

  /** @param {(signal: AbortSignal) => Promise<number>} step returns how many milliseconds to rest @param {() => void} after */
  async run(step, after) {
    document.addEventListener('visibilitychange', () => this.restart())
    for (;;) {
      const { signal } = this.#round = new AbortController()
      let restMs = 1000
      const timer = setTimeout(() => {
        this.isLate = true
        after()
      }, patienceMs)
      try {
        if (!document.hidden) {
          restMs = await step(signal)
          this.answeredMs = Date.now()
        }
        this.error = undefined
      } catch (error) {
        this.error = signal.aborted ? undefined : error
      }
      clearTimeout(timer)
      if (signal.aborted) continue
      this.isLate = false
      after()
      await new Promise(resolve => {
        signal.onabort = resolve
        setTimeout(resolve, restMs)
      })
    }
  }

  /** Whether the last result may no longer be true. */
  get isStale() {
    return this.isLate || Boolean(this.error)
  }

  /** Abandons the step or the rest, and begins the next step. */
  restart() {
    this.#round.abort()
  }
}
