/** A client below `connectStore`, with which a test sends what that never would. */
import type { NodeId } from '@mycelium/interface'
import { createTlsChannels, type TlsChannels } from '@mycelium/rhizomorph'
import { onTestFinished } from 'vitest'
import { createSystemClock } from '@mycelium/interface/system'
import type { PrimaryAnswer, PrimaryRequest } from '../../src/index.ts'
import { LinkTransport } from '../../src/standalone/links/link-transport.ts'
import { MemberLink } from '../../src/standalone/links/member-link.ts'
import { LINK_PURPOSE } from '../../src/standalone/links/member-links.ts'
import { parseAddress } from '../../src/standalone/store-config.ts'
import { decodeToken } from '../../src/standalone/links/token.ts'
import { decodeAnswers, encodeRequests } from '../../src/wire.ts'

export interface RawTarget {
  readonly member: NodeId
  readonly token: string
  /** @default one that belongs to the token */
  readonly local?: string
}

export interface RawClient {
  readonly self: NodeId
  readonly link: MemberLink
  readonly transport: LinkTransport
  /** Resolves when the link has ended. */
  readonly ended: Promise<Error>
  ask(requests: readonly PrimaryRequest[], signal?: AbortSignal): Promise<readonly PrimaryAnswer[]>
}

/** Returns a started provider with the token's key, which is stopped when the test ends. */
export async function rawChannels({ member, token, local }: RawTarget): Promise<TlsChannels> {
  const { credentials, name } = decodeToken(token)
  const peers = [{ node: member, verify: () => true, paths: [parseAddress('member', member)] }]
  const self = (local ?? name + crypto.randomUUID()) as NodeId
  const channels = createTlsChannels({}, { local: self, ...credentials, peers, engine: 'node' })
  onTestFinished(() => channels.stop())
  await channels.start()
  return channels
}

export async function rawClient(target: RawTarget): Promise<RawClient> {
  const { member } = target
  const channel = await (await rawChannels(target)).open(member, LINK_PURPOSE)
  const link = new MemberLink(channel)
  const transport = new LinkTransport(
    { clock: createSystemClock(), self: channel.local, outbound: new Map([[member, link]]) },
    { name: 'primary', messageBytesMax: 2 ** 22, handlersMax: 1 },
  )
  const ended = link.read((frame) => transport.receive(link, frame))
  void ended.then((why) => transport.ended(link, why))
  const ask: RawClient['ask'] = async (requests, signal = new AbortController().signal) =>
    decodeAnswers(await transport.request(member, encodeRequests(requests), { signal }))
  return { self: channel.local, link, transport, ended, ask }
}
