/** Connects volumes to `capacity` and `rebalance`. It starts no engine in a network without any. */
import type { Offer, SharedState } from '@mycelium/component'
import type { Placer } from '@mycelium/component/core'
import type { AbortOptions } from '@mycelium/interface'
import { ZONE_SERVICE } from './paths.ts'
import type { VolumeManager } from './volume-manager.ts'

export function zoneOffers(zone: string): readonly Offer[] {
  return zone === '' ? [] : [{ service: ZONE_SERVICE, details: { zone: [zone] } }]
}

/** The engine, which is started on demand. */
interface Engine {
  hasVolumes(options: AbortOptions): Promise<boolean>
  use<Result>(work: (manager: VolumeManager) => Promise<Result>): Promise<Result>
}

export function placerOf({ directory }: Pick<SharedState, 'directory'>, lazy: Engine): Placer {
  const placer = () => import('./placement/placer.ts')
  return {
    forecast: async (options) => {
      const offers = directory.offersOf(ZONE_SERVICE)
      const zones = new Map(offers.map(({ node, details }) => [node, details?.['zone']?.[0] ?? '']))
      if (!(await lazy.hasVolumes(options))) return { zones, without: () => [] }
      return {
        zones,
        ...(await lazy.use(async ({ deps }) => (await placer()).forecast(deps, options))),
      }
    },
    mover: {
      kinds: ['replica'],
      plan: async (options) =>
        (await lazy.hasVolumes(options))
          ? await lazy.use(async ({ deps }) => (await placer()).plan(deps, options))
          : { moves: [], obstacles: [] },
      execute: (move, options) =>
        lazy.use(async ({ deps }) => (await placer()).execute(deps, move, options)),
    },
  }
}
