import { implement, type RunningComponent, SITES_HOOK } from '@mycelium/component'
import { RoundTripMeter } from '../../core/sites/round-trip-meter.ts'
import { type Context, SiteReconciler } from './reconciler.ts'
import type { SiteConfig } from './settings.ts'
import { readRoundTrips } from './store.ts'

export async function createSites(context: Context, config: SiteConfig): Promise<RunningComponent> {
  const meter = new RoundTripMeter(await readRoundTrips(context.folder))
  const reconciler = new SiteReconciler(context, meter, config)
  return {
    start: ({ signal }) => reconciler.start(signal),
    handlers: {},
    hooks: [implement(SITES_HOOK, () => reconciler.sites)],
    offers: () => reconciler.offers,
    [Symbol.asyncDispose]: () => reconciler[Symbol.asyncDispose](),
  }
}
