import { EXIT_FAILED, EXIT_OK } from '@mycelium/component'
import {
  type CommandContext,
  type PlainLines,
  renderDuration,
  renderTable,
} from '@mycelium/component/cli'
import { renderMoment } from '../../core/moment.ts'
import type { Commands, Result } from '../commands.ts'
import { type Action, agrees, call } from './client.ts'

function placeOf({ nodes, isOnCeph }: Result<'snapshot.take'>['snapshot']): string {
  if (nodes.length === 0) return 'no reachable machine'
  return isOnCeph ? 'Ceph' : nodes.join(', ')
}

export const snapshotLines: PlainLines<Commands['snapshot.list']> = (result, typed, { name }) => {
  const rows = result.disks.flatMap((disk) =>
    disk.snapshots.map((one) => [
      ...[disk.name, one.name, renderMoment(one.time), renderDuration(Date.now() - one.time)],
      placeOf(one),
    ]),
  )
  return rows.length === 0
    ? [typed(`There are no snapshots. To take one: mycelium snapshot ${name ?? 'NAME'}`)]
    : renderTable(['NAME', 'SNAPSHOT', 'TAKEN', 'AGE', 'ON'], rows)
}

export const take: Action = async (_, context, [name, snapshot]) => {
  if (name === undefined) {
    const all = await call('snapshot.list', {}, context)
    return context.result('mycelium.snapshot.list/1', all, () =>
      snapshotLines(all, context.typed, {}),
    )
  }
  const result = await call('snapshot.take', { name, snapshot }, context)
  const label = result.snapshot.name
  context.result('mycelium.snapshot.take/1', result, () => [
    `The snapshot ${label} of ${name} is on ${placeOf(result.snapshot)}.`,
    ...result.notes,
    context.typed(`To return to it: mycelium rollback ${name} --to ${label}`),
  ])
}

export const cloneLines: PlainLines<Commands['snapshot.clone']> = (result, typed, { name }) =>
  createdLines(`${result.name} is a copy of ${name}.`, result, typed)

export const rollback: Action = async (options, context, [name = '']) => {
  const { to: snapshot, keepData = false } = options
  const plan = await call('snapshot.rollback', { name, snapshot, keepData, isPlan: true }, context)
  const version =
    plan.revertsTo === 'newer' ? 'the newer version that it had before' : 'its previous version'
  const lines = keepData
    ? [
        `${name} returns to ${version}, and keeps its data:`,
        ...plan.changes.map((one) => `  ${one}`),
      ]
    : plan.changes
  if (options.plan) return context.result('mycelium.snapshot.rollback/1', plan, () => lines)
  if (!(await agrees(lines, options, context))) return EXIT_FAILED
  // Naming the snapshot keeps a deploy in between from changing what was agreed to.
  const result = await call(
    'snapshot.rollback',
    { name, snapshot: plan.to?.name, keepData },
    context,
  )
  const flags = result.undo ? `--to ${result.undo.name}` : '--keep-data'
  const undo = `To undo that: mycelium rollback ${name} ${flags}`
  const done = keepData ? `is back at ${version}, with all its data` : 'is rolled back'
  context.result('mycelium.snapshot.rollback/1', result, () =>
    [
      `${name} ${done}.${(result.undo ?? result.revertsTo) ? ` ${undo}` : ''}`,
      ...(result.isHealthy === false ? [`Not all of its services run: mycelium ps ${name}`] : []),
    ].map((line) => context.typed(line)),
  )
  return result.isHealthy === false ? EXIT_FAILED : EXIT_OK
}

/** Describes a clone or a restore, and how to go on with it. */
export function createdLines(
  first: string,
  { kind, name, isIsolated, notes }: Result<'snapshot.clone'>,
  typed: CommandContext['typed'],
): string[] {
  const connect =
    kind === 'project' ? `mycelium deploy --name ${name}` : `mycelium vm connect ${name}`
  const isolated = `It has no published ports and no route out, until: ${connect}`
  const show = {
    project: `mycelium ps ${name}`,
    vm: `mycelium vm show ${name}`,
    volume: `mycelium volume show ${name}`,
  }
  return [first, ...notes, ...(isIsolated ? [isolated] : []), `To see it: ${show[kind]}`].map(
    (line) => typed(line),
  )
}
