/** Describes backup stores for a terminal. */
import { type PlainLines, renderDuration, renderTable } from '@mycelium/component/cli'
import { renderSize } from '@mycelium/storage/component'
import type { STORE_COMMANDS, StoreView } from './commands.ts'

export function storeLines(
  { stores }: { readonly stores: readonly StoreView[] },
  typed: (text: string) => string,
): readonly string[] {
  const none =
    'There is no backup store. To create one: mycelium bridge export NAME backups --size 50G'
  return stores.length > 0 ? tableOf(stores) : [typed(none)]
}

type Deletion = (typeof STORE_COMMANDS)['bridge.allow-deletion']

export const deletionLines: PlainLines<Deletion> = (view, _, { bridge, seconds }) => {
  const next =
    `Any full node of ${bridge} can now delete its backups. ` + 'To prune, it runs "backup prune".'
  return [...tableOf([view]), ...(seconds === 0 ? [] : [next])]
}

function tableOf(stores: readonly StoreView[]): readonly string[] {
  const rows = stores.map(({ usedBytes, deletableUntil: until, ...one }) => [
    one.bridge,
    one.export,
    `${usedBytes === undefined ? '?' : renderSize(usedBytes)} of ${renderSize(one.sizeBytes)}`,
    until === undefined
      ? 'refused'
      : `allowed for ${renderDuration(Math.max(0, until - Date.now()))}`,
    one.name ?? one.node,
    one.folder ?? `failing: ${one.problem}`,
  ])
  return renderTable(['BRIDGE', 'EXPORT', 'USED', 'DELETION', 'NODE', 'DIRECTORY'], rows)
}
