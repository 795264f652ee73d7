/** Leads streams and questions from any node to the one that runs a bridge. */
import { once } from 'node:events'
import type { Duplex } from 'node:stream'
import { type Links, type NodeContext, NotReadyError } from '@mycelium/component'
import { PeerChannel, type PeerChannelDeps } from '@mycelium/component/peers'
import type { AbortOptions, BulkChannel, NodeId } from '@mycelium/interface'
import { unlessAborted, withTimeout } from '@mycelium/interface/system'
import { ChannelStream } from '@mycelium/lan'
import type { Report } from './holder.ts'

/** A purpose is this prefix and `TYPE/BRIDGE/SUBJECT`. */
const PREFIX = 'bridge/1/'
const REPORT = 'report'
const REPORT_MS_MAX = 5_000

export const HOLDER_CHANNELS = new PeerChannel({
  name: PREFIX,
  summary: 'use an import that it listens for or whose guests it serves; a full node, any bridge',
  callers: 'members',
  channelsMax: 2_048,
})

type Deps = Links & Pick<NodeContext, 'clock'>

export interface HolderRequest {
  /** `import` opens an import. `link` reaches the bridge's listener, for the other side. */
  readonly type: 'import' | 'link'
  readonly bridge: string
  /** The name of the import, or the address of the client. */
  readonly subject: string
}

/** What the holder does for another node. Both reject if that node may not ask. */
export interface HolderService {
  open(from: NodeId, request: HolderRequest, options: AbortOptions): Promise<Duplex>
  report(from: NodeId, bridge: string): Promise<Report>
}

export async function openStream(
  { channels }: Deps,
  holder: NodeId,
  { type, bridge, subject }: HolderRequest,
  options: AbortOptions,
): Promise<Duplex> {
  const channel = await channels.open(holder, `${PREFIX}${type}/${bridge}/${subject}`, options)
  const stream = new ChannelStream(channel).on('error', () => {}) // `close` follows
  try {
    await once(stream, 'connect', options)
    return stream
  } catch (error) {
    stream.destroy()
    throw error
  }
}

export async function askReport(
  { channels, clock }: Deps,
  holder: NodeId,
  bridge: string,
  options: AbortOptions,
): Promise<Report> {
  return await withTimeout({ clock, ms: REPORT_MS_MAX, ...options }, async (signal) => {
    const channel = await channels.open(holder, `${PREFIX}${REPORT}/${bridge}`, { signal })
    try {
      const { value } = await unlessAborted(channel.receive().next(), signal)
      // SAFETY: the holder is a full node, which this node trusts.
      return JSON.parse(new TextDecoder().decode(value?.bytes)) as Report
    } finally {
      channel.abort(new Error('the report has ended'))
    }
  })
}

/** Serves other nodes until the signal aborts. Never rejects. */
export async function serveHolder(
  deps: PeerChannelDeps,
  service: HolderService,
  signal: AbortSignal,
): Promise<void> {
  const serve = async (channel: BulkChannel, closed: AbortSignal): Promise<void> => {
    const [type, bridge = '', subject = ''] = channel.purpose.slice(PREFIX.length).split('/')
    if (type === 'import' || type === 'link') {
      const stream = await service.open(
        channel.remote,
        { type, bridge, subject },
        { signal: closed },
      )
      new ChannelStream(channel).leadTo(stream)
    } else if (type === REPORT) {
      const report = await unlessAborted(service.report(channel.remote, bridge), closed)
      await channel.send(Buffer.from(JSON.stringify(report)))
    } else throw new NotReadyError('this node does not know the request')
  }
  await HOLDER_CHANNELS.serve(deps, serve, signal)
}
