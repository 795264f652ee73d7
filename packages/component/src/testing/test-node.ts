import type { AuditEntry } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import type { NewEvent } from '../core/history.ts'
import { NotReadyError } from '../errors.ts'
import type { NodeContext } from '../contract/node-context.ts'
import type { Fault } from '../contract/running-component.ts'
import { serveAdminSocket } from './admin-socket.ts'
import { runCommandLine } from './command-line.ts'
import { NodeRun, type NodeRunDeps } from './node-run.ts'
import type { TestCallOptions, TestNode, TestOutput } from './types.ts'

export interface MemoryNodeDeps extends Omit<NodeRunDeps, 'onEvent' | 'isRevoked' | 'audit'> {
  /** Lets the nodes that are online learn each other's facts. */
  readonly spreadFacts: () => Promise<void>
}

/** A node of a test network, with what outlasts its runs. */
export class MemoryNode implements TestNode, AsyncDisposable {
  readonly id: NodeId
  readonly audit: AuditEntry[] = []
  readonly events: NewEvent[] = []
  readonly #deps: MemoryNodeDeps
  readonly #ended = new AbortController()
  #socket: Promise<Disposable> | undefined
  #run: NodeRun | undefined
  #isRevoked = false

  constructor(deps: MemoryNodeDeps) {
    this.#deps = deps
    this.id = deps.membership.node
  }

  get #running(): NodeRun {
    if (this.#run) return this.#run
    throw new NotReadyError('this test node has been killed', { fix: 'start it' })
  }

  async call(name: string, input: object = {}, options: TestCallOptions = {}): Promise<unknown> {
    const request = { traceparent: undefined }
    return await this.#running.call(name, input, { ...options, request })
  }

  async run(...words: readonly string[]): Promise<TestOutput> {
    const { paths, composition } = this.#deps
    await (this.#socket ??= serveAdminSocket(paths.socket, (...args) => this.call(...args)))
    const init = { dataDir: paths.dataFolder, signal: this.#ended.signal }
    return await runCommandLine(words, { ...init, components: composition.components })
  }

  async status(): Promise<readonly string[]> {
    return await this.#running.status()
  }

  async contextWith<Needs extends object>(needs: readonly string[]): Promise<NodeContext & Needs> {
    // SAFETY: the test names the components that provide `Needs`.
    return (await this.#running.contextWith(needs)) as NodeContext & Needs
  }

  problems(): readonly Fault[] {
    return this.#running.problems()
  }

  disconnect(): void {
    this.#run?.connection.setOnline(false)
  }

  async connect(): Promise<void> {
    if (this.#isRevoked) return
    this.#run?.connection.setOnline(true)
    await this.#deps.spreadFacts()
  }

  markRevoked(): void {
    this.#isRevoked = true
    this.disconnect()
    this.#deps.directory.remove(this.id)
  }

  async kill(): Promise<void> {
    const run = this.#run
    this.#run = undefined
    await run?.[Symbol.asyncDispose]()
  }

  async stop(): Promise<void> {
    await this.#run?.beforeStop()
    await this.kill()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ended.abort(new NotReadyError('the test network has ended'))
    using _socket = await this.#socket?.catch(() => undefined)
    await this.kill()
  }

  async start(): Promise<void> {
    if (this.#run) return
    if (this.#isRevoked) throw new NotReadyError('a revoked test node cannot start again')
    const run = new NodeRun({
      ...this.#deps,
      audit: { append: (entry) => void this.audit.push(entry) },
      onEvent: (event) => void this.events.push(event),
      isRevoked: () => this.#isRevoked,
    })
    this.#run = run
    try {
      await this.#deps.spreadFacts()
      await run.start()
    } catch (error) {
      if (this.#run === run) await this.kill()
      throw error
    }
  }
}
