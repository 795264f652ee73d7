/** Handles the command that renames or labels a node. */
import {
  ConflictError,
  type InputOf,
  isFullNode,
  type NodeContext,
  NotReadyError,
  type RunningComponent,
  UsageError,
} from '@mycelium/component'
import { LABELS_MAX, SITE_LABEL, TRUST_LABEL } from '@mycelium/component/core'
import type { PrimaryState } from '../state/running.ts'
import type { NAME_COMMANDS } from './commands.ts'
import type { NameReconciler } from './reconciler.ts'
import type { Machine, NameStore } from './store.ts'

/** How long a new node, or a change of a name, waits for this node to see the name. */
export const NAMED_MS_MAX = 2_000

interface Parts {
  readonly store: NameStore
  readonly reconciler: NameReconciler
  readonly isRevoked: (node: string) => boolean
}

export function checkAuthority(context: NodeContext): void {
  if (isFullNode(context)) return
  throw new NotReadyError('only an authority can name or label a node', {
    fix: 'run this on a full node',
  })
}

export function handlersOf(
  context: NodeContext & PrimaryState,
  { store, reconciler, isRevoked }: Parts,
): RunningComponent<typeof NAME_COMMANDS>['handlers'] {
  return {
    'node.set': async (input, options) => {
      const { node } = input
      checkAuthority(context)
      const isKnown = reconciler.names.has(node) || context.members().some((m) => m.node === node)
      if (!isKnown || isRevoked(node)) {
        throw new UsageError(`${node} is not a known member: see mycelium nodes`)
      }
      checkDistinct(input, reconciler)
      const change = (before: Machine | undefined): Machine => changed(before, input)
      const former = await context.askState(() => store.change(node, change, options))
      const { name, labels } = change(former)
      await reconciler.until(
        (names) =>
          names.get(node) === name && reconciler.labels.get(node)?.join() === labels?.join(),
        NAMED_MS_MAX,
      )
      return { node, name, ...(former && { formerName: former.name }), ...(labels && { labels }) }
    },
  }
}

type Change = InputOf<(typeof NAME_COMMANDS)['node.set']>

/** Keeps names and labels apart, because a rule may give either. */
function checkDistinct({ node, name, addLabels = [] }: Change, known: NameReconciler): void {
  const names = new Set([...known.names.values(), name])
  const isNew = name !== known.names.get(node)
  const clash =
    addLabels.find((label) => names.has(label)) ??
    [...known.labels.values()].flat().find((label) => isNew && label === name)
  if (clash === undefined) return
  throw new ConflictError(`${clash} cannot be both a label and a node's name: choose another`)
}

function changed(before: Machine | undefined, change: Change): Machine {
  const { node, name = before?.name, addLabels = [], removeLabels = [] } = change
  if (name === undefined) throw new UsageError(`${node} has no name yet: give --name too`)
  const had = before?.labels ?? []
  const both = removeLabels.find((label) => addLabels.includes(label))
  if (both !== undefined) throw new UsageError(`the label ${both} is both added and removed`)
  const unknown = removeLabels.find((label) => !had.includes(label))
  if (unknown !== undefined)
    throw new UsageError(`${name} has no label ${unknown}: it has ${had.join(', ') || 'none'}`)
  const all = new Set([...had.filter((label) => !removeLabels.includes(label)), ...addLabels])
  if (all.size > LABELS_MAX) throw new UsageError(`a node has at most ${LABELS_MAX} labels`)
  for (const prefix of [SITE_LABEL, TRUST_LABEL]) {
    const [first, second] = [...all].filter((label) => label.startsWith(prefix))
    if (second === undefined || !addLabels.some((label) => label.startsWith(prefix))) continue
    const fix = had.includes(first!) ? `add --remove-label ${first}` : 'give only one'
    throw new UsageError(`${name} cannot have both ${first} and ${second}: ${fix}`)
  }
  return { ...before, node, name, labels: all.size > 0 ? [...all].sort() : undefined }
}
