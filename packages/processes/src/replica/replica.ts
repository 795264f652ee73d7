/** One replica on this node. It opens the log, reopens it after a failure, and answers requests. */
import { encode } from '@mycelium/consensus/core'
import type { NodeId } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import { nodesOf } from '../core/definition.ts'
import type { ReplicaMessage, ReplicaStatus, Request } from '../core/messages.ts'
import { ProcessUnavailableError } from '../errors.ts'
import { STATUS, TAIL } from '../wire.ts'
import { Group } from './group.ts'
import type { ReplicaContext } from './replica-context.ts'

/** The delay before a failed log is opened again, as after a full disk. */
const REOPEN_MS = 3_000
const FOUNDERS_POLL_MS = 100

export class Replica {
  readonly #context: ReplicaContext
  readonly #stopped = new AbortController()
  readonly #running: Promise<void>
  #group: Group | undefined
  #disk: string | undefined
  #failure: string | undefined

  constructor(context: ReplicaContext) {
    this.#context = { ...context, signal: this.#stopped.signal }
    this.#running = this.#run()
  }

  async stop(): Promise<void> {
    this.#stopped.abort()
    await this.#running
  }

  receive(from: NodeId, message: ReplicaMessage): void {
    this.#group?.receive(from, message)
  }

  status(): ReplicaStatus {
    const status = this.#group?.status()
    if (status?.state === 'ready') this.#failure = undefined
    return {
      state: 'starting',
      message: 'it waits for the other replicas',
      isLeader: false,
      voters: [],
      memoryBytes: 0,
      connectionCount: 0,
      position: 0,
      snapshotPosition: 0,
      exit: undefined,
      outvoted: [],
      ...status,
      ...(this.#failure !== undefined && { state: 'failed', message: this.#failure }),
      disk: this.#disk,
    }
  }

  async respond(from: NodeId, request: Request): Promise<Uint8Array> {
    const { files, policy, network } = this.#context
    const run = this.#group?.run
    if (request.type === 'status') return encode(STATUS, this.status())
    if (request.type === 'tail' && policy.mayControl(from) && run?.progress) {
      return encode(TAIL, run.chunkOf(request.stream, request.offset, network.payloadBytesMax))
    }
    if (request.type === 'blob' && nodesOf(this.#context.definition()).includes(from)) {
      const part = await files.read(request.name, request.offset, network.payloadBytesMax)
      if (part) return part
    }
    throw new ProcessUnavailableError(`this replica has no such ${request.type} for ${from}`)
  }

  async #run(): Promise<void> {
    const { signal, clock, logger } = this.#context
    while (!signal.aborted) {
      try {
        await this.#serve()
      } catch (error) {
        const fields = { process: this.#context.definition().name, error: messageOf(error) }
        if (fields.error !== this.#failure) logger.log('error', 'a replica has failed', fields)
        this.#failure = fields.error
      }
      this.#group = undefined
      await pause(REOPEN_MS, signal, clock)
    }
  }

  async #serve(): Promise<void> {
    const { files, signal, clock } = this.#context
    await using log = await files.openLog()
    this.#disk = log.diskId
    while (!signal.aborted && this.#context.definition().founders.length === 0) {
      await pause(FOUNDERS_POLL_MS, signal, clock)
    }
    if (signal.aborted) return
    this.#group = new Group(this.#context, log)
    await this.#group.serve()
  }
}
