/** Implements the commands for backup stores. */
import { clientOf } from '@mycelium/component'
import {
  type CommandContext,
  type NodeOptions,
  pathsOf,
  renderDuration,
  renderTable,
} from '@mycelium/component/cli'
import { renderSize } from '@mycelium/storage/component'
import { STORE_COMMANDS, type StoreView } from './commands.ts'

export interface StoreOptions extends NodeOptions {
  readonly bridge: string
  readonly subject?: string
  readonly for?: number
  readonly end?: boolean
}

type Action = (
  options: StoreOptions,
  context: CommandContext,
) => Promise<[object, readonly string[]]>

const run = clientOf(STORE_COMMANDS)

export const STORE_ACTIONS = {
  backups: async (options: NodeOptions, { signal, typed }) => {
    const result = await run('bridge.backups', {}, { paths: pathsOf(options), signal })
    const none =
      'There is no backup store. To create one: mycelium bridge export NAME backups --size 50G'
    return [result, result.stores.length > 0 ? tableOf(result.stores) : [typed(none)]]
  },
  'allow-deletion': async (options, { signal }) => {
    const { bridge, subject: name, end } = options
    const input = { bridge, name, seconds: end ? 0 : options.for }
    const view = await run('bridge.allow-deletion', input, { paths: pathsOf(options), signal })
    const next =
      `Any full node of ${bridge} can now delete its backups. ` +
      'To prune, it runs "backup prune".'
    return [view, [...tableOf([view]), ...(end ? [] : [next])]]
  },
} satisfies Record<string, Action>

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
