/** The commands that offer services to the other side, and withdraw them. */
import { ConflictError, UsageError } from '@mycelium/component'
import { type HandlersOf, label } from '../commands.ts'
import { COMMANDS } from '../constants.ts'
import { bridgeIn, type BridgeRecord, type ExportRecord } from '../store.ts'
import { formatTarget, resolveTarget } from '../targets/parse.ts'
import { exportViewOf } from '../views.ts'
import type { HandlerDeps } from './deps.ts'
import { withEntry, withoutEntry } from './entries.ts'

/** How long a new export waits for its first health check. */
const CHECKED_MS_MAX = 7_000

export function exportHandlers(deps: HandlerDeps): HandlersOf<'export' | 'unexport'> {
  const { store, reconciler } = deps
  return {
    'bridge.export': async (input, options) => {
      const { bridge, mbit, streams } = input
      bridgeIn(await store.read(options), bridge)
      const { name, target } = await resolveTarget(deps, input, options)
      const record = { name: input.as ?? name, target, mbit, streams }
      await store.change(bridge, (now) => withExport(now, record), options)
      await reconciler.settle(options)
      const supervisor = reconciler.supervisors.of(bridge)
      const show = async () =>
        exportViewOf(record, await supervisor.report(options).catch(() => undefined))
      const isChecked = async () => (await show()).isHealthy !== undefined
      await reconciler.until(isChecked, { ...options, withinMs: CHECKED_MS_MAX })
      return await show()
    },
    'bridge.unexport': async ({ bridge, name }, options) => {
      const change = (now: BridgeRecord) => ({
        ...now,
        exports: withoutEntry(now.exports, name, `${bridge} has no export`),
      })
      await store.change(bridge, change, options)
      return {}
    },
  }
}

function withExport(bridge: BridgeRecord, record: ExportRecord): BridgeRecord {
  const { name, target } = record
  if (!label.safeParse(name).success) throw new UsageError(`${name} is no DNS label: give --as`)
  if ((name === COMMANDS) !== (target.type === 'commands'))
    throw new UsageError(`the command interface, and nothing else, is exported as ${COMMANDS}`)
  if (target.type === 'commands' && bridge.kind !== 'full')
    throw new ConflictError('only a full bridge exports commands', {
      remedy: `mycelium bridge set ${bridge.name} --kind full`,
    })
  // Two ports of one project have the same default name, and must not replace each other.
  const former = bridge.exports.find((one) => one.name === name)?.target
  const isMoved = former?.type === 'vm' || former?.type === 'service'
  if (former && (former.type !== target.type || isMoved)) {
    if (formatTarget(former) !== formatTarget(target))
      throw new ConflictError(`${formatTarget(former)} is exported as ${name}`, {
        remedy: 'give --as, or withdraw that first',
      })
  }
  return { ...bridge, exports: withEntry(bridge.exports, record, 'exports') }
}
