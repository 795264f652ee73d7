/**
 * Runs the jobs of a conversion on other nodes. Each job has a channel, and ends with it. The host
 * reports its progress, and then its outcome, in JSON.
 */
import { addAbortListener } from 'node:events'
import { NotReadyError, withRemedy } from '@mycelium/component'
import { PeerChannel, type PeerChannelDeps } from '@mycelium/component/peers'
import type { BulkChannel, Clock, NodeId } from '@mycelium/interface'
import * as z from 'zod'
import { job, type Job, type JobOptions } from './jobs.ts'

const PURPOSE = 'vm-conversion/1'
/** How long a copy may make no progress. A volume's writes wait forever while a host is full. */
export const STALL_MS_MAX = 120_000
const REPORT_INTERVAL_MS = 1_000

const report = z.discriminatedUnion('type', [
  z.object({ type: z.literal('progress') }),
  z.object({ type: z.literal('done'), result: z.boolean() }),
  z.object({ type: z.literal('failed'), why: z.string() }),
])

export const CONVERSION_JOBS = new PeerChannel({
  name: PURPOSE,
  summary: 'have the node copy a disk or fetch an image, to convert a VM',
  callers: 'full-nodes',
  refusal: 'only full nodes change VMs',
  refuse: (channel, { message }) => channel.send(encode({ type: 'failed', why: message })),
})

export interface PeerRpcDeps extends PeerChannelDeps {
  readonly clock: Clock
  readonly self: NodeId
  readonly run: (job: Job, options: JobOptions) => Promise<boolean>
}

/** Runs a job on a node, which may be this one. Rejects with `ERR_NODE_NOT_READY` if it fails. */
export async function askHost(
  deps: PeerRpcDeps,
  node: NodeId,
  job: Job,
  given: AbortSignal,
): Promise<boolean> {
  const { clock, self, run } = deps
  const stalled = new AbortController()
  const signal = AbortSignal.any([given, stalled.signal])
  let cancel = (): void => {}
  const onProgress = (): void => {
    cancel()
    cancel = clock.schedule(clock.now() + STALL_MS_MAX, () =>
      stalled.abort(new Error('the copy makes no progress, as when the disk of a host is full')),
    )
  }
  // A transfer of an image has a time limit of its own.
  if (job.type !== 'fetch-image') onProgress()
  try {
    const options = { signal, onProgress }
    return await (node === self ? run(job, options) : askOther(deps, node, job, options))
  } catch (cause) {
    given.throwIfAborted()
    throw new NotReadyError(`on ${node}: ${withRemedy(stalled.signal.reason ?? cause)}`, { cause })
  } finally {
    cancel()
  }
}

async function askOther(
  { channels }: PeerRpcDeps,
  node: NodeId,
  job: Job,
  { signal, onProgress }: JobOptions,
): Promise<boolean> {
  const channel = await channels.open(node, PURPOSE, { signal })
  const end = (): void => channel.abort(new Error('the job is not wanted any more'))
  using _ = addAbortListener(signal, end)
  try {
    signal.throwIfAborted()
    await channel.send(encode(job))
    for await (const { bytes } of channel.receive()) {
      const said = report.parse(decode(bytes))
      if (said.type === 'done') return said.result
      if (said.type === 'failed') throw new Error(said.why)
      onProgress()
    }
    throw new Error('the channel has ended')
  } finally {
    end()
  }
}

/** Serves the jobs of full nodes until `signal` aborts and they have ended. Never rejects. */
export async function serveJobs(deps: PeerRpcDeps, signal: AbortSignal): Promise<void> {
  await CONVERSION_JOBS.serve(deps, (channel, closed) => serve(deps, channel, closed), signal)
}

async function serve(
  { clock, run }: PeerRpcDeps,
  channel: BulkChannel,
  closed: AbortSignal,
): Promise<void> {
  // The asker ends the channel when it has read the outcome, or when it has given up.
  const send = (said: z.output<typeof report>): Promise<void> =>
    channel.send(encode(said)).catch(() => {})
  let reportAt = -Infinity
  const onProgress = (): void => {
    if (clock.now() < reportAt) return
    reportAt = clock.now() + REPORT_INTERVAL_MS
    void send({ type: 'progress' })
  }
  try {
    const { value } = await channel.receive().next()
    if (value === undefined) return channel.abort(new Error('no job has arrived'))
    const result = await run(job.parse(decode(value.bytes)), { signal: closed, onProgress })
    await send({ type: 'done', result })
  } catch (error) {
    await send({ type: 'failed', why: withRemedy(error) })
  }
}

function encode(message: object): Uint8Array {
  return Buffer.from(JSON.stringify(message))
}

function decode(bytes: Uint8Array): unknown {
  return JSON.parse(Buffer.from(bytes).toString())
}
