/** The RPC between nodes about volumes: JSON requests on channels, one at a time on each. */
import { addAbortListener } from 'node:events'
import { nodeId } from '@mycelium/component'
import {
  PeerChannel,
  type PeerChannelDeps,
  type PeerDeclaration,
  type PeerException,
} from '@mycelium/component/peers'
import type { BulkChannel, NodeId } from '@mycelium/interface'
import { within } from '@mycelium/interface/system'
import * as z from 'zod'
import { COPIES_MAX } from '../constants.ts'
import { encodeJson } from '../core/record.ts'
import { isCopyName } from '../data-path.ts'
import { ChannelPool, type Connection } from './channel-pool.ts'
import { scrubResult, waitReason } from './commands.ts'
import { snapshotId } from './definitions/snapshot-schemas.ts'

const PURPOSE = 'volumes/1'
/**
 * The message size limit, which fits an inventory of 1,800 replicas. Older releases accept 4,096
 * bytes, but never request an inventory.
 */
const MESSAGE_BYTES_MAX = 65_536
const REFUSAL_LENGTH_MAX = 512
/** The timeout for reaching a node, and for requests that it answers from memory. */
const ANSWER_MS = 3_000

const errand = z.discriminatedUnion('type', [
  z.object({
    type: z.literal('move'),
    nodes: z.array(nodeId).max(COPIES_MAX).readonly(),
    /** An older release ignores it, and compares the whole replica by checksums. */
    renamed: z.object({ from: nodeId, to: nodeId }).optional(),
    scrubsSnapshots: z.boolean().optional(),
  }),
  z.object({ type: z.literal('resize'), sizeBytes: z.int() }),
  z.object({ type: z.literal('scrub') }),
  z.object({ type: z.literal('snapshot'), id: snapshotId }),
])
const request = z.discriminatedUnion('type', [
  z.object({ type: z.literal('figures') }),
  z.object({ type: z.literal('inventory') }),
  z.object({ type: z.literal('room') }),
  z.object({ type: z.literal('old-relays') }),
  z.object({ type: z.literal('copy'), name: z.string().refine(isCopyName) }),
  z.object({ type: z.literal('use'), id: z.string() }),
  z.object({ type: z.literal('give-way'), id: z.string() }),
  z.object({ type: z.literal('errand'), id: z.string(), errand }),
])
const use = z.object({
  isUsed: z.boolean(),
  isOpening: z.boolean().optional(),
  dataPath: z.string(),
  /** The nodes that the user's node reaches only through a relay, or not at `volumePort`. */
  indirect: z.array(z.string()).optional(),
  waitsFor: waitReason.optional(),
  /** The percentage that the latest catch-up of each node's replica has reached. */
  copied: z.record(z.string(), z.int()).optional(),
  /** Absent for an older release, which takes no snapshots and overlooks unfinished rollbacks. */
  knowsSnapshots: z.boolean().optional(),
})
const RESPONSES = {
  figures: z.object({
    freeBytes: z.number().min(0),
    load: z.number().min(0).max(1),
    zone: z.string(),
    takesCopies: z.boolean(),
  }),
  inventory: z.object({ disks: z.array(z.string()) }),
  room: z.object({ freeBytes: z.number().min(0), unwrittenBytes: z.number().min(0) }),
  copy: z.object({ disk: z.string().optional(), promised: z.string().regex(/^\d+$/) }),
  'old-relays': z.object({
    relays: z.array(z.object({ name: z.string(), isRenewing: z.boolean() })),
  }),
  use,
  'give-way': use,
  errand: z.object({
    scrubbed: scrubResult.optional(),
    taken: z.object({ sizeBytes: z.int(), nodes: z.array(nodeId).readonly() }).optional(),
    /** Why no snapshot was taken, if another attempt would not help. */
    notTaken: z.string().optional(),
  }),
}
const refusal = z.object({ refusal: z.string() })

/** A maintenance job for the node that has a volume open. */
export type VolumeJob = z.output<typeof errand>
export type PeerRequest = z.output<typeof request>
export type PeerResponse<Type extends PeerRequest['type'] = PeerRequest['type']> = z.output<
  (typeof RESPONSES)[Type]
>

const JOBS: PeerException = {
  summary: 'move, resize, scrub and snapshot a volume that the node has open',
  callers: 'full-nodes',
  refusal: 'only full nodes change volumes',
}

const REQUESTS = new PeerChannel({
  name: PURPOSE,
  summary: 'read the free space and list the replicas, and claim a volume that it may use',
  callers: 'members',
  exceptions: [JOBS],
  // This allows several requests for each possible volume.
  channelsMax: 1_024,
})

export const PEERS: readonly PeerDeclaration[] = [
  REQUESTS,
  {
    carrier: 'channel',
    spec: {
      name: 'storage/',
      summary: 'read and write the replicas of a volume that it may open',
      callers: 'members',
    },
  },
]

interface PeerRpcDeps extends PeerChannelDeps {
  readonly self: NodeId
  /** Handles a request. `signal` aborts when the caller has gone. */
  answer(from: NodeId, request: PeerRequest, signal: AbortSignal): Promise<PeerResponse>
}

/** Checks are frequent and safe to repeat, so they reuse channels. */
const isCheck = ({ type }: PeerRequest): boolean => ['inventory', 'copy', 'use'].includes(type)

export class PeerRpc {
  readonly #deps: PeerRpcDeps
  readonly #pool = new ChannelPool()

  constructor(deps: PeerRpcDeps) {
    this.#deps = deps
  }

  /** Sends a request to a node, which may be this one. Only a job may take long. */
  async ask<Asked extends PeerRequest>(
    node: NodeId,
    asked: Asked,
    signal: AbortSignal,
  ): Promise<PeerResponse<Asked['type']>> {
    const ask = (until: AbortSignal): Promise<unknown> =>
      node === this.#deps.self ? this.#answer(node, asked, until) : this.#call(node, asked, until)
    const answer = await (asked.type === 'errand' ? ask(signal) : within(ANSWER_MS, signal, ask))
    const { data } = refusal.safeParse(answer)
    if (data) throw new Error(`${node} says: ${data.refusal}`)
    // SAFETY: it is the schema for this type.
    return RESPONSES[asked.type].parse(answer) as PeerResponse<Asked['type']>
  }

  /** Serves requests until `signal` aborts. */
  async serve(signal: AbortSignal): Promise<void> {
    await REQUESTS.serve(this.#deps, (channel) => this.#reply(channel), signal)
    this.#pool.clear()
  }

  async #answer(from: NodeId, asked: PeerRequest, signal: AbortSignal): Promise<PeerResponse> {
    const refused = asked.type === 'errand' && REQUESTS.refusalOf(this.#deps, from, JOBS)
    if (refused) throw refused
    return await this.#deps.answer(from, asked, signal)
  }

  async #call(node: NodeId, asked: PeerRequest, signal: AbortSignal): Promise<unknown> {
    const kept = isCheck(asked) ? this.#pool.take(node) : undefined
    try {
      if (kept) return await this.#exchange(kept, asked, signal)
    } catch {
      // The node has restarted, or runs a release that serves one request on each channel.
      this.#pool.clear(node)
      signal.throwIfAborted()
    }
    const channel = await within(ANSWER_MS, signal, (until) =>
      this.#deps.channels.open(node, PURPOSE, { signal: until }),
    )
    return await this.#exchange({ channel, messages: channel.receive() }, asked, signal)
  }

  async #exchange(over: Connection, asked: PeerRequest, signal: AbortSignal): Promise<unknown> {
    const { channel, messages } = over
    const node = channel.remote
    const end = (): void => channel.abort(new Error(`${node} is no longer waited for`))
    using _ = addAbortListener(signal, end)
    try {
      await channel.send(encodeJson(asked), { signal })
      const answer = await next(messages)
      if (isCheck(asked)) this.#pool.keep(over)
      else end()
      return answer
    } catch (error) {
      end()
      throw error
    }
  }

  /** Serves requests until the caller closes the channel, with or without the last response. */
  async #reply(channel: BulkChannel): Promise<void> {
    const messages = channel.receive()
    for (let coming = next(messages); ;) {
      const asked = request.parse(await coming)
      const gone = new AbortController()
      coming = next(messages)
      coming.catch(() => gone.abort())
      const answer = await this.#answer(channel.remote, asked, gone.signal).catch(
        (error: Error) => ({ refusal: error.message.slice(0, REFUSAL_LENGTH_MAX) }),
      )
      await channel.send(encodeJson(answer))
    }
  }
}

async function next(messages: ReturnType<BulkChannel['receive']>): Promise<unknown> {
  const { value } = await messages.next()
  if (!value || value.bytes.length > MESSAGE_BYTES_MAX)
    throw new RangeError(`a message must have 1 to ${MESSAGE_BYTES_MAX} bytes`)
  return JSON.parse(Buffer.from(value.bytes).toString())
}
