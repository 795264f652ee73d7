/** The commands of the host and of the guest of a backup store. */
import { UsageError } from '@mycelium/component'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import type { HandlersOf } from '../commands.ts'
import type { HandlerDeps } from '../handlers/deps.ts'
import { bridgeIn, type BridgeRecord } from '../store.ts'
import type { StoreView } from './commands.ts'
import { findStore, type StoreName, storesIn, type StoreTarget } from './hosted-stores.ts'
import { checkOffered } from './store-offer.ts'
import type { Tunnels } from './tunnels.ts'

export function storeHandlers(
  deps: HandlerDeps,
  tunnels: Tunnels,
): HandlersOf<'backups' | 'allow-deletion' | 'tunnel'> {
  const { store, clock } = deps
  return {
    'bridge.backups': async (_, options) => {
      const all = storesIn(await store.read(options))
      const views = all.map(({ target, ...named }) => viewOf(deps, named, target, options))
      return { stores: await Promise.all(views) }
    },
    'bridge.allow-deletion': async ({ seconds, ...named }, options) => {
      const deletableUntil = seconds > 0 ? Math.floor(clock.unixMs()) + seconds * 1_000 : undefined
      let target: StoreTarget | undefined
      const change = (now: BridgeRecord): BridgeRecord => {
        const changed = (target = { ...(findStore([now], named) ?? refuse(named)), deletableUntil })
        const exports = now.exports.map((one) =>
          one.name === named.name ? { ...one, target: changed } : one,
        )
        return { ...now, exports }
      }
      await store.change(named.bridge, change, options)
      return await viewOf(deps, named, target!, options)
    },
    'bridge.tunnel': async ({ accept, ...named }, options) => {
      const { bridge, name } = named
      if (!bridgeIn(await store.read(options), bridge).imports.some((one) => one.name === name)) {
        if (accept) await importStore(deps, named, options)
        else
          throw new UsageError(`${name} is not imported`, {
            remedy: `mycelium bridge import ${bridge} ${name}`,
          })
      }
      const { restServer, login } = await tunnels.to(named)
      return { restServer, login }
    },
  }
}

function refuse({ bridge, name }: StoreName): never {
  throw new UsageError(`${bridge} has no backup store ${name}: see mycelium bridge backups`)
}

async function importStore(
  { reconciler, call }: HandlerDeps,
  named: StoreName,
  options: AbortOptions,
): Promise<void> {
  const report = await reconciler.supervisors.of(named.bridge).report(options)
  // The import explains a bridge that is down.
  if (report.isConnected) checkOffered(named, report.offers)
  await call('bridge.import', named, options)
}

async function viewOf(
  { stores, clock }: HandlerDeps,
  named: StoreName,
  { sizeBytes, deletableUntil = 0, ...target }: StoreTarget,
  options: AbortOptions,
): Promise<StoreView> {
  const node = target.node as NodeId
  const status = await stores
    .ask(node, { type: 'status', ...named }, options)
    .catch((error: unknown) => ({ problem: messageOf(error) }))
  const permission = clock.unixMs() < deletableUntil && { deletableUntil }
  return { bridge: named.bridge, export: named.name, node, sizeBytes, ...permission, ...status }
}
