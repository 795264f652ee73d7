import type { MessageTransport, NodeId } from '@mycelium/interface'
import { askExtensions } from '../client/extensions-opener.ts'
import type { PrimaryAnswer, PrimaryRequest } from '../core/protocol/model.ts'
import { MixedVersionsError } from '../errors.ts'
import { decodeAnswers, encodeRequests } from '../wire.ts'

/**
 * Asks the connected members for their version, before a token is made or the store is restored.
 * An older one serves no client, so clients would fail whenever it leads. Both calls came with the
 * extensions, which this does not enable.
 *
 * @throws {MixedVersionsError} `ERR_SPORES_MIXED_VERSIONS`
 */
export async function refuseOlderMembers(transport: MessageTransport): Promise<void> {
  const ask = async (peer: NodeId, request: PrimaryRequest): Promise<PrimaryAnswer | undefined> =>
    decodeAnswers(await transport.request(peer, encodeRequests([request])))[0]
  await Promise.all(
    transport.peers().map(async (peer) => {
      const answer = await askExtensions((request) => ask(peer, request), false)
      if (answer === 'older') throw new MixedVersionsError(`${peer} runs an older version`)
    }),
  )
}
