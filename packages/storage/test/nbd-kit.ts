/** Helpers for tests that use a volume over NBD. */
import assert from 'node:assert/strict'
import { connect } from 'node:net'
import type { NodeId } from '@mycelium/interface'
import { type Command, RawClient, type Reply } from '@mycelium/test-support/raw-nbd-client'
import { loadAddon } from '../src/native/addon.ts'
import type { EmbeddedEngine, ReplicatedVolume, VolumeAttachment } from '../src/index.ts'
import { ID, type Network } from './storage-kit.ts'

const chosen = loadAddon()
/**
 * The reason why native path tests cannot run here, if any. An addon that fails to load does not
 * skip them.
 */
export const noRing: string = typeof chosen === 'string' && /io_uring/.test(chosen) ? chosen : ''

type Attachment = VolumeAttachment<ReplicatedVolume>

/** A client of an attachment. */
export class Guest implements AsyncDisposable {
  readonly attachment: Attachment
  readonly client: RawClient
  readonly #engine: EmbeddedEngine

  constructor(engine: EmbeddedEngine, attachment: Attachment) {
    this.#engine = engine
    this.attachment = attachment
    this.client = new RawClient(connect(attachment.blockdev['server'] as { path: string }))
  }

  static async on(network: Network, node: NodeId, key?: Uint8Array): Promise<Guest> {
    const engine = network.engine(node)
    await network.release()
    network.writer = await engine.acquire(ID, { ttlMs: 60_000 })
    const guest = new Guest(engine, await engine.attach(ID, network.writer, key && { key }))
    await guest.client.go()
    return guest
  }

  ask(command: Command): Promise<Reply> {
    return this.client.request(command)
  }

  async write(offset: number, payload: Uint8Array, flags = 0): Promise<void> {
    assert.equal((await this.ask({ command: 1, offset, payload, flags })).error, 0)
  }

  async holds(offset: number, bytes: Buffer): Promise<boolean> {
    const { error, payload } = await this.ask({ command: 0, offset, length: bytes.length })
    return error === 0 && bytes.equals(payload.subarray(-bytes.length))
  }

  /** Repeats one request until the native thread has answered it. */
  async natively(request = (): Promise<unknown> => this.ask({ command: 3 })): Promise<void> {
    assert.deepEqual(this.#engine.dataPath, { kind: 'native' })
    for (const before = this.#engine.nativeRequests; this.#engine.nativeRequests === before;)
      await request()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.client.stream.destroy()
    await this.attachment[Symbol.asyncDispose]()
  }
}
