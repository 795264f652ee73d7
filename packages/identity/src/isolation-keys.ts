import type { Crypto } from './core/model.ts'
import type { Libp2pMembershipService } from './membership-service.ts'
import { areEqual } from './wire.ts'

/**
 * Requests isolation keys by hash from each connected member in turn. A key that nobody supplies is
 * left for the next call.
 */
export async function fetchIsolationKeys(
  { service, crypto }: { readonly service: Libp2pMembershipService; readonly crypto: Crypto },
  hashes: readonly Uint8Array[],
  keep: (key: Uint8Array) => Promise<void>,
): Promise<void> {
  for (const hash of hashes) {
    for (const { node } of service.connected()) {
      const answer = await service
        .request(node, { kind: 'ask-isolation-key', hash }, 'isolation-key')
        .catch(() => undefined)
      if (answer === undefined || !areEqual(crypto.sha256(answer.key), hash)) continue
      await keep(answer.key)
      break
    }
  }
}
