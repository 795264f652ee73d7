import type { AuditEntry } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import type { NewEvent } from '../core/history.ts'
import { NotReadyError } from '../errors.ts'
import type { NodeContext } from '../node-context.ts'
import type { Fault } from '../running-component.ts'
import { NodeRun, type NodeRunDeps } from './node-run.ts'
import type { TestCallOptions, TestNode } from './types.ts'

export interface MemoryNodeDeps extends Omit<NodeRunDeps, 'onEvent' | 'isRevoked' | 'audit'> {
  /** Lets the nodes that are online learn each other's facts. */
  readonly spreadFacts: () => Promise<void>
}

/** A node of a test network, with what outlasts its runs. */
export class MemoryNode implements TestNode {
  readonly id: NodeId
  readonly audit: AuditEntry[] = []
  readonly events: NewEvent[] = []
  readonly #deps: MemoryNodeDeps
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
