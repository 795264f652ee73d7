/** Prints what a command is waiting for, if it has printed nothing else after two seconds. */
import {
  ask,
  askCommand,
  type ClientRequest,
  codeOf,
  onRequest,
  type NodeStatus,
} from '@mycelium/component'

const SILENCE_MS = 2_000
/** A request that starts late gets at least this long before the note is printed. */
const REQUEST_MS_MIN = 500
/** The time limit for fetching the health checks. A working node returns them immediately. */
const CHECKS_MS_MAX = 1_000
/** A command that has sent the same request this many times in a row is polling. */
const POLLING_REQUESTS_MIN = 3

export interface WaitingNoteDeps {
  /** The socket of the node that the command is for. Requests to other nodes are ignored. */
  readonly socket: () => string
  readonly note: (line: string) => void
}

/** Watches a command's requests. It is disposed of when the command ends or writes any output. */
export class WaitingNote implements Disposable {
  readonly #deps: WaitingNoteDeps
  readonly #subscription = onRequest((request) => this.#begun(request))
  readonly #pending = new Set<ClientRequest>()
  readonly #stopped = new AbortController()
  readonly #dueAt = performance.now() + SILENCE_MS
  #timer: NodeJS.Timeout | undefined
  #latest: ClientRequest | undefined
  #repeated = { name: '', count: 0 }

  constructor(deps: WaitingNoteDeps) {
    this.#deps = deps
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#timer)
    this.#subscription[Symbol.dispose]()
    this.#stopped.abort()
  }

  #begun(request: ClientRequest): void {
    const { name, socket, answer } = request
    if (socket !== this.#deps.socket()) return
    this.#latest = request
    this.#repeated = { name, count: name === this.#repeated.name ? this.#repeated.count + 1 : 1 }
    this.#pending.add(request)
    const ended = (): void => void this.#pending.delete(request)
    answer.then(ended, ended)
    const waitMs = Math.max(this.#dueAt - performance.now(), REQUEST_MS_MIN)
    this.#timer ??= setTimeout(() => this.#check(), waitMs).unref()
  }

  #check(): void {
    const isPolling = this.#repeated.count >= POLLING_REQUESTS_MIN
    const [request = isPolling ? this.#latest : undefined] = this.#pending
    if (request !== undefined) void this.#printNote(request)
    else this.#timer = undefined
  }

  async #printNote({ socket, name, waitsFor }: ClientRequest): Promise<void> {
    const { signal } = this.#stopped
    const what = waitsFor ?? `the node to finish "${name.replaceAll('.', ' ')}"`
    const line = await ask(
      socket,
      { method: 'GET', path: '/readyz?verbose' },
      { signal, silenceMs: CHECKS_MS_MAX },
    ).then(
      async ({ text }) => {
        const cause = /^\[-\] (.*)$/m.exec(text)?.[1]
        // The phase of the startup says little to an owner whose other machines are off.
        const missing = cause?.startsWith('bootstrap: ')
          ? await missingMachines(socket, signal)
          : []
        if (missing.length > 0) return `${missing.join(' and ')}, which this node cannot reach`
        return cause === undefined ? what : `${what}; the node is not ready: ${cause}`
      },
      (error: unknown) =>
        codeOf(error) === 'ERR_NODE_SILENT' ? `the node, which does not answer on ${socket}` : what,
    )
    if (!signal.aborted) this.#deps.note(`waiting for ${line}`)
  }
}

/** Returns the names of the full nodes that are not connected, if the node can tell. */
async function missingMachines(socket: string, signal: AbortSignal): Promise<string[]> {
  const status = await askCommand(socket, 'status', {}, { signal, silenceMs: CHECKS_MS_MAX }).catch(
    () => undefined,
  )
  // SAFETY: the node returns what the command declares.
  const { members = [] } = (status ?? {}) as Partial<NodeStatus>
  const missing = members.filter(({ isAuthority, state }) => isAuthority && state === 'away')
  return missing.map(({ node, name = node }) => name)
}
