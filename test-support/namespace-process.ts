/** Runs a test program in a network namespace, and calls its functions over IPC. */
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { promisify } from 'node:util'

const OWN_PIDS = ['unshare', '--pid', '--fork', '--kill-child', '--mount-proc']

/** The functions that a program offers, by name. */
type Procedures = Record<string, (...args: never[]) => Promise<unknown>>

/** The reply with the id 0 says that the program has started. */
type Message = { readonly event: string } | { id: number; result?: unknown; error?: string }

export interface NamespaceProcessInit {
  /** The path of a program that calls {@link serveProcedures}. */
  readonly program: string
  /** The path of a namespace to join. The default is a new one, which ends with its processes. */
  readonly namespace?: string | undefined
  /** If true, the program is the first process of its own PID namespace, as in a container. */
  readonly hasOwnPids?: boolean
  readonly env?: object | undefined
  /** Receives the text of each `{ event }` message that the program sends. */
  readonly onEvent?: (event: string) => void
}

/** The test's handle on the program. */
export class NamespaceProcess<Verbs extends Procedures> {
  readonly #child: ChildProcess
  readonly #calls = new Map<number, PromiseWithResolvers<unknown>>([[0, Promise.withResolvers()]])
  /** Until this resolves, `namespace` may still lead to the namespace of the test. */
  readonly ready: Promise<unknown> | undefined = this.#calls.get(0)?.promise
  readonly namespace: string
  /** Resolves when the program has exited. Its pending calls then never settle. */
  readonly exited: Promise<undefined>

  constructor({ program, namespace, hasOwnPids, env, onEvent }: NamespaceProcessInit) {
    const line = [
      ...(hasOwnPids ? OWN_PIDS : []),
      process.execPath,
      '--conditions=@mycelium/source',
      program,
    ]
    const [command, option] = namespace ? ['nsenter', `--net=${namespace}`] : ['unshare', '--net']
    this.#child = spawn(command, [option, ...line], {
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
      serialization: 'advanced',
      env: { ...process.env, ...env },
    })
    this.namespace = `/proc/${this.#child.pid}/ns/net`
    this.exited = new Promise((resolve) => this.#child.once('exit', () => resolve(undefined)))
    this.#child.on('message', (message: Message) => {
      if ('event' in message) onEvent?.(message.event)
      else if (message.error === undefined) this.#calls.get(message.id)?.resolve(message.result)
      else this.#calls.get(message.id)?.reject(new Error(message.error))
    })
  }

  /** Calls a function of the program, and resolves to its result. */
  async ask<Verb extends keyof Verbs>(
    verb: Verb,
    ...args: Parameters<Verbs[Verb]>
  ): Promise<Awaited<ReturnType<Verbs[Verb]>>> {
    await this.ready
    const [id, call] = [this.#calls.size, Promise.withResolvers<unknown>()]
    this.#calls.set(id, call)
    this.#child.send({ id, verb, args }, (error) => error && call.reject(error))
    return (await call.promise) as Awaited<ReturnType<Verbs[Verb]>>
  }

  /** Runs a command in the namespace, and resolves to its standard output. */
  async execute(words: readonly string[]): Promise<string> {
    await this.ready
    return (await promisify(execFile)('nsenter', [`--net=${this.namespace}`, ...words])).stdout
  }

  /** Ends the program, and waits until it has exited. */
  async end(how?: 'kill'): Promise<void> {
    if ((this.#child.exitCode ?? this.#child.signalCode) !== null) return
    if (how) this.#child.kill('SIGKILL')
    else this.#child.disconnect()
    await once(this.#child, 'exit')
  }
}

/** Answers the calls of a {@link NamespaceProcess} in the program, until the test disconnects. */
export function serveProcedures(procedures: Procedures): void {
  process.on('message', ({ id, verb, args }: { id: number; verb: string; args: never[] }) => {
    procedures[verb]?.(...args).then(
      (result) => process.send?.({ id, result }),
      (error: Error) => process.send?.({ id, error: error.message }),
    )
  })
  process.on('disconnect', () => process.exit())
  process.send?.({ id: 0 })
}
