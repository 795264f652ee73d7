/** Serves the channels of a client that has logged in. Each is one command of the node. */
import { type CallAs, codeOf, ReconcileLoop, type RemoteCall } from '@mycelium/component'
import { inOneLine } from '@mycelium/component/cli'
import { messageOf } from '@mycelium/interface/errors'
import type { ServerChannel, Session, TcpipRequestInfo } from 'ssh2'
import { RELAYS_MAX, SESSIONS_MAX } from '../../constants.ts'
import { NO_COPY, type Route, routeOf, sizeOf, type TerminalSize } from '../../core/route.ts'
import type { Fingerprint } from '../keys.ts'
import { Channel } from './channel.ts'
import type { ServerDeps } from './deps.ts'
import { runSession } from './session.ts'
import { freeUnused, rejectWith, restoreClassName, type Transport } from './ssh2-internals.ts'

/** How often a connection checks that its key still exists. Commands have their own check. */
const RECHECK_INTERVAL_MS = 2_000
/** The commands that only pass a connection on, and so have a higher limit than others. */
const RELAYS = new Set(['project.engine', 'vm.connect'])
const CHANNELS_MAX = { sessions: SESSIONS_MAX, forwards: RELAYS_MAX }

type ChannelKind = keyof typeof CHANNELS_MAX

interface LoginInit extends Transport {
  readonly address: string
  readonly user: string
  readonly fingerprint: Fingerprint
  /** The person of each connection that the server passes on. */
  readonly relays: Map<object, string>
}

/** ssh2 passes no such function for a request that wants no answer. */
type Answer = (() => void) | undefined
/** It returns nothing if the session has a command already. */
type Accept = () => ServerChannel | undefined

export class Login {
  readonly #deps: ServerDeps
  readonly #init: LoginInit
  /** Each open channel, as the controller that aborts when it closes. */
  readonly #channels = new Map<AbortController, ChannelKind>()
  /** The refused requests that the next session tells of, since their answers have no text. */
  readonly #unsupported = new Set<string>()

  constructor(deps: ServerDeps, init: LoginInit) {
    this.#deps = deps
    this.#init = init
  }

  serve(): void {
    const { client, socket, fingerprint } = this.#init
    const ended = new AbortController()
    // Each channel may wait for their events.
    for (const emitter of [client, socket]) emitter.setMaxListeners(2 * (SESSIONS_MAX + RELAYS_MAX))
    socket.prependListener('close', () =>
      [ended, ...this.#channels.keys()].forEach((one) => one.abort()),
    )
    client
      .on('request', (_, reject: Answer) => this.#refuse('remote forwarding', reject))
      .on('session', (accept, reject) => {
        if (this.#hasRoom('sessions', reject)) this.#serveSession(accept())
      })
      .on('tcpip', (accept, reject, target) => {
        if (this.#hasRoom('forwards', reject))
          this.#forward(target, { accept, reject }).catch(() => socket.destroy())
      })
    const init = { name: 'SSH login', intervalMs: RECHECK_INTERVAL_MS, signal: ended.signal }
    let wasMissing = false
    void new ReconcileLoop(this.#deps, init).run(async () => {
      const isMissing = !(await this.#deps.keys.has(fingerprint))
      // Between two checks, its commands have ended and said why.
      if (isMissing && wasMissing) socket.destroy()
      wasMissing = isMissing
    })
  }

  #hasRoom(kind: ChannelKind, reject: () => void): boolean {
    const open = [...this.#channels.values()].filter((one) => one === kind)
    if (open.length < CHANNELS_MAX[kind]) return true
    rejectWith(this.#init.client, reject, `a connection has at most ${CHANNELS_MAX[kind]} ${kind}`)
    return false
  }

  #addChannel(kind: ChannelKind): { readonly signal: AbortSignal; readonly remove: () => void } {
    const closed = new AbortController()
    this.#channels.set(closed, kind)
    const remove = (): void => {
      this.#channels.delete(closed)
      closed.abort()
    }
    return { signal: closed.signal, remove }
  }

  #refuse(what: string, reject: Answer): void {
    this.#unsupported.add(what)
    reject?.()
  }

  /** Runs a command with the rights that the key has now. It never rejects. */
  async #call(command: RemoteCall, signal: AbortSignal): ReturnType<CallAs> {
    const { keys, callAs } = this.#deps
    const { fingerprint, address, relays: running } = this.#init
    const limit = RELAYS.has(command.name) ? { running, runningMax: RELAYS_MAX } : undefined
    try {
      const caller = await keys.callerOf(fingerprint, address, limit)
      signal.throwIfAborted()
      return await callAs(caller, { ...command, signal })
    } catch (error) {
      return { error: { code: codeOf(error), message: messageOf(error) } }
    }
  }

  #serveSession(session: Session): void {
    restoreClassName(session)
    const { user, client, socket } = this.#init
    const { signal, remove } = this.#addChannel('sessions')
    let terminal: TerminalSize | undefined
    let running: Channel | undefined
    const run = async (channel: Channel, route: Route): Promise<void> => {
      const tell = (line: string) =>
        channel.write('stderr', `mycelium: ${inOneLine(line)}${terminal ? '\r\n' : '\n'}`)
      for (const what of this.#unsupported) {
        this.#unsupported.delete(what)
        await tell(`${what} is not supported`)
      }
      const call = (command: RemoteCall) => this.#call(command, signal)
      channel.close(await runSession({ channel, tell, call }, route))
    }
    const start = (accept: Accept, route: Route): void => {
      const stream = accept()
      if (stream === undefined) return
      running = new Channel(this.#init, stream, signal)
      run(running, route).catch(() => signal.aborted || socket.destroy())
    }
    session
      .once('close', () => {
        remove()
        if (running === undefined) freeUnused(client, session)
      })
      .on('pty', (accept: Answer, _, size) => {
        terminal = sizeOf(size)
        accept?.()
      })
      .on('window-change', (_accept, _reject, size) => {
        if (terminal === undefined) return
        terminal = sizeOf(size)
        running?.resize(terminal)
      })
      .on('auth-agent', (_, reject: Answer) => this.#refuse('agent forwarding', reject))
      .on('shell', (accept) => start(accept, routeOf({ user, terminal })))
      .on('exec', (accept, _, { command }) =>
        start(accept, routeOf({ user, terminal, line: command })),
      )
      .on('subsystem', (accept) => start(accept as Accept, NO_COPY))
  }

  /** Serves `ssh -J`, `-W` and `-L`. The host is the name of a VM, and is never resolved. */
  async #forward(
    { destIP, destPort: port }: TcpipRequestInfo,
    { accept, reject }: { readonly accept: () => ServerChannel; readonly reject: () => void },
  ): Promise<void> {
    const { signal, remove } = this.#addChannel('forwards')
    let channel: Channel | undefined
    // The first message says that the VM has accepted the connection.
    const opened = (): Channel => {
      signal.throwIfAborted()
      return (channel ??= new Channel(this.#init, accept().on('close', remove), signal))
    }
    const conversation = {
      send: async (message: object): Promise<void> => {
        if (message instanceof Uint8Array) await opened().write('stdout', message)
        else opened()
      },
      receive: async () => await opened().receive(),
    }
    const input = () => Promise.resolve({ name: destIP.toLowerCase(), port })
    const outcome = await this.#call({ name: 'vm.connect', input, conversation }, signal)
    if (signal.aborted) return
    if (channel || 'result' in outcome) return opened().close()
    remove()
    rejectWith(this.#init.client, reject, outcome.error.message)
  }
}
