// Asks the server, once or again and again.

/** @template {keyof Answers} Name @param {Name} name @param {object} query @param {AbortSignal} [signal] @returns {Promise<Answers[Name]>} */
export async function api(name, query = {}, signal) {
  const response = await fetch(`api/${name}`, { method: 'POST', body: JSON.stringify(query), signal })
  if (!response.ok) throw new Error(await response.text())
  return response.json()
}

/** Executes a verb of the command's table. @param {Command} command @param {AbortSignal} [signal] */
export async function execute(command, signal) {
  const response = await api('do', command, signal)
  if (response.error) throw new Error(response.error)
  return response
}

/** Repeats a step while the page is visible. */
export class Loop {
  /** The error of the last step. @type {unknown} */
  error
  #round = new AbortController()

  /** @param {(signal: AbortSignal) => Promise<number>} step returns how many milliseconds to rest @param {() => void} after */
  async run(step, after) {
    document.addEventListener('visibilitychange', () => this.restart())
    for (;;) {
      const { signal } = this.#round = new AbortController()
      let restMs = 1000
      try {
        if (!document.hidden) restMs = await step(signal)
        this.error = undefined
      } catch (error) {
        this.error = signal.aborted ? undefined : error
      }
      if (signal.aborted) continue
      after()
      await new Promise(resolve => {
        signal.onabort = resolve
        setTimeout(resolve, restMs)
      })
    }
  }

  /** Abandons the step or the rest, and begins the next step. */
  restart() {
    this.#round.abort()
  }
}
