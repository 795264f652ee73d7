/** Replaces a node's seed file with one that readers must drop. Each holds an unpublished entry. */
import { createSigner, type NetworkId, type Signer } from '@mycelium/identity'
import { createMemoryPlace } from '@mycelium/interface/testing'
import { signEntry } from '../../src/discovery/entry-wire.ts'
import { SeedFiles } from '../../src/discovery/seed-files.ts'
import { CONTENT, NETWORK, type SeedNetwork, type SeedNode } from './network.ts'

const TWO_DAYS_MS = 2 * 86_400_000

export async function tamper({ world, files }: SeedNetwork, node: SeedNode): Promise<void> {
  const { clock, random, coverage } = world
  const stranger = createSigner(random.bytes(32))
  const entry = signEntry(stranger, NETWORK, clock.unixMs(), { ...CONTENT, addresses: [] })
  const impostor: Signer = { publicKey: node.signer.publicKey, sign: (one) => stranger.sign(one) }
  /** Returns a file of `node` that names the stranger. */
  const forge = async (signer: Signer, network: NetworkId, aheadMs = 0): Promise<Uint8Array> => {
    const forged = new Map<string, Uint8Array>()
    const place = createMemoryPlace({ files: forged })
    const unixMs = (): number => clock.unixMs() + aheadMs
    const deps = { place, signer, clock: { now: () => 0, schedule: () => () => {}, unixMs } }
    await new SeedFiles(deps, { network }).publish({ own: node.own, others: [entry] })
    return [...forged.values()][0] as Uint8Array
  }
  const forgeries = Object.entries({
    'a wrong signature': () => forge(impostor, NETWORK),
    'another writer': () => forge(stranger, NETWORK),
    'another network': () => forge(node.signer, 'QmOther' as NetworkId),
    'a future sequence': () => forge(node.signer, NETWORK, TWO_DAYS_MS),
  })
  const [what, make] = forgeries[random.below(forgeries.length)] as (typeof forgeries)[number]
  coverage.hit(`file with ${what}`)
  files.set(`${NETWORK}/nodes/${node.id}.json`, await make())
}
