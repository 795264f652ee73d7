import { UsageError } from '@mycelium/component'
import { checkAddress } from '@mycelium/membership'
import type { EffectiveConfig } from './config.ts'

const KEYS = ['listen', 'announce', 'peers'] as const
/** Matches the peer id of a node with an Ed25519 key at the end of a multiaddr. */
const PEER_ID = /\/p2p\/12D3KooW[1-9A-HJ-NP-Za-km-z]{44}$/

/**
 * Validates the addresses in a configuration. It is separate from the other checks because it loads
 * libp2p.
 *
 * @throws {UsageError} with the source, the key and the invalid address
 */
export function checkConfigAddresses({ config, sources }: EffectiveConfig): void {
  for (const key of KEYS) {
    // The name of a flag already identifies the key.
    const where = sources[key].startsWith('--') ? sources[key] : `${sources[key]}: ${key}`
    for (const address of config[key]) {
      checkAddress(address, where)
      if (key === 'peers' && !PEER_ID.test(address)) {
        throw new UsageError(`${where}: ${address} does not end with /p2p/<id of the member>`)
      }
    }
  }
}
