/** Serves SSH on full nodes while it is on. */
import { once } from 'node:events'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { type Finding, isFullNode, NotReadyError, ReconcileLoop } from '@mycelium/component'
import { messageOf } from '@mycelium/interface/errors'
import { SSH_KEY } from '../constants.ts'
import type { Context } from './context.ts'
import { FINDINGS } from './findings.ts'

const POLL_INTERVAL_MS = 1_000

interface Serving {
  /** The certificate of the CA from which the host key is derived. */
  readonly ca: string
  readonly listener: Server
  readonly ends: AsyncDisposable
}

export class Reconciler {
  readonly loop: ReconcileLoop
  /** The reason for which this node should listen but does not, if any. */
  faults: readonly Finding[] = []
  readonly #context: Context
  readonly #stopped = new AbortController()
  #running: Promise<void> | undefined
  #serving: Serving | undefined

  constructor(context: Context) {
    this.#context = context
    const { signal } = this.#stopped
    this.loop = new ReconcileLoop(context, { name: 'ssh', intervalMs: POLL_INTERVAL_MS, signal })
  }

  /** Where this machine listens now, as `HOST:PORT`. */
  get addresses(): string[] {
    const bound = this.#serving?.listener.address() as AddressInfo | null | undefined
    return bound ? this.#context.access.addressesAt(bound.port) : []
  }

  start(): void {
    this.#running = this.#run()
  }

  async stop(): Promise<void> {
    this.#stopped.abort(new NotReadyError('the node is stopping'))
    await this.#running
  }

  async #run(): Promise<void> {
    await using _mirror = this.#context.store.follow({ key: SSH_KEY }, () => this.loop.wake())
    await this.loop.run(async () => {
      try {
        await this.#reconcile()
        this.faults = []
      } catch (error) {
        this.faults = [FINDINGS['ssh-port']({ error: messageOf(error) })]
      }
    })
    await this.#close()
  }

  async #reconcile(): Promise<void> {
    const { store, access, ports } = this.#context
    const isDue = store.values.length > 0 && isFullNode(this.#context)
    const ca = isDue ? access.authority.certificate : undefined
    if (ca !== this.#serving?.ca) await this.#close()
    if (ca === undefined) return
    const { listener } = (this.#serving ??= await this.#open(ca))
    if (!listener.listening)
      await once(listener.listen({ host: access.listenHost, port: ports.own }), 'listening')
  }

  async #open(ca: string): Promise<Serving> {
    const { access, networkAddress, ports, hostKey } = this.#context
    const { SshServer } = await import('./server/server.ts')
    const ends = new AsyncDisposableStack()
    const deps = { ...this.#context, keys: access.sshKeys, hostKey: hostKey() }
    const server = ends.use(new SshServer(deps))
    const accept = (socket: Socket): void => server.accept(socket)
    ends.use(networkAddress.serve({ ports: [ports.shared], accept }))
    // A failed accept(2) loses only that connection.
    const listener = createServer({ noDelay: true }, accept).on('error', () => {})
    ends.defer(() => void listener.close())
    return { ca, listener, ends }
  }

  async #close(): Promise<void> {
    await this.#serving?.ends[Symbol.asyncDispose]()
    this.#serving = undefined
  }
}
