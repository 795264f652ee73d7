/** The commands that write and list revisions. */
import { isDeepStrictEqual } from 'node:util'
import {
  ConflictError,
  type Handlers,
  isFullNode,
  NEEDS_FULL_NODE,
  type ResultOf,
  UsageError,
} from '@mycelium/component'
import { namesOfNodes, resolveTerm, withNodeNames } from '@mycelium/component/core'
import type { AbortOptions } from '@mycelium/interface'
import { withNextTarget } from '../../core/roll.ts'
import {
  type SettingEntry,
  valuesFor,
  withEntry,
  withoutEntry,
} from '../../core/setting-entries.ts'
import type { SETTINGS_COMMANDS } from './commands.ts'
import { ENTRIES_BYTES_MAX, REVISIONS_KEPT } from './constants.ts'
import type { SettingsContext } from './context.ts'
import { describeRollout } from './describe.ts'
import type { Rollout } from './store.ts'

type Commands = typeof SETTINGS_COMMANDS

interface Change {
  /** The change in words, for the history. */
  readonly text: string
  readonly trySeconds: number
  readonly accept: readonly string[]
  /** Returns the new entries. It throws to refuse. */
  apply(base: readonly SettingEntry[], newest: readonly SettingEntry[]): readonly SettingEntry[]
}

export function settingsHandlers(context: SettingsContext): Handlers<Commands> {
  const { configuration, store, askState } = context
  const named = (text: string): string => withNodeNames(text, namesOfNodes(context.members()))
  const where = (on: string | undefined): string => (on === undefined ? '' : ` --on ${named(on)}`)
  return {
    'settings.set': async ({ key: spelling, value: text, on: term, ...rest }, options) => {
      const on = term && resolveTerm('on', term, context.members())
      const setting = configuration.settingOf(spelling)
      const { key } = setting
      const entry = { key, value: setting.parse(text), ...(on !== undefined && { on }) }
      if (setting.isPerNode && !context.members().some(({ node }) => node === on)) {
        throw new UsageError(`${key} differs on each machine`, {
          remedy: "add --on with a node's name",
        })
      }
      const apply: Change['apply'] = (base) => withEntry(base, entry)
      const words = `set ${key} ${JSON.stringify(entry.value)}${where(on)}`
      return await commit(context, { ...rest, text: words, apply }, options)
    },
    'settings.unset': async ({ key: spelling, on: term, ...rest }, options) => {
      // A key of a later version, a former label and a former node are found by their exact text.
      const { entries } = await askState(() => store.readRollout(options))
      const isKnown = entries.some((one) => one.on === term)
      const on = term && (isKnown ? term : resolveTerm('on', term, context.members()))
      const isStored = entries.some((one) => one.key === spelling)
      const key = isStored ? spelling : configuration.settingOf(spelling).key
      const apply: Change['apply'] = (base, newest) => {
        const others = newest.filter((one) => one.key === key)
        if (others.length === 0 || others.some((one) => one.on === on))
          return withoutEntry(base, { key, on })
        const places = others.map((one) => where(one.on).trim() || 'no --on').join(', or ')
        throw new UsageError(`${key} is not set that way`, { remedy: `unset it with ${places}` })
      }
      return await commit(context, { ...rest, text: `unset ${key}${where(on)}`, apply }, options)
    },
    'settings.rollback': async ({ revision, ...rest }, options) => {
      const entries = revision === 0 ? [] : await askState(() => store.entriesOf(revision, options))
      if (entries === undefined) {
        throw new UsageError(
          `there is no revision ${revision}; the last ${REVISIONS_KEPT} are kept`,
          { remedy: 'see mycelium config history' },
        )
      }
      const change = { ...rest, text: `rollback ${revision}`, apply: () => entries }
      return await commit(context, change, options)
    },
    'settings.history': async (_input, options) => ({
      revisions: await askState(() => store.history(options)),
    }),
    'settings.rollout': async (_input, options) => {
      // The cache may lag behind the caller's own change, so it serves only without a majority.
      const cached = context.primary.status().leader === undefined ? store.rollout : undefined
      return describeRollout(context, cached ?? (await askState(() => store.readRollout(options))))
    },
  }
}

/** Validates a change and writes it as the next revision, unless it changes nothing. */
async function commit(
  context: SettingsContext,
  change: Change,
  options: AbortOptions,
): Promise<ResultOf<Commands['settings.set']>> {
  const { store, askState } = context
  if (!isFullNode(context)) {
    throw new ConflictError('only full nodes change the settings', { remedy: NEEDS_FULL_NODE })
  }
  let result = { revision: 0, isNew: false, leftOut: [] as number[] }
  const decide = async (now: Rollout) => {
    const { roll } = now
    const isFinished = roll.finished === roll.target
    // What failed on one node must not reach another as part of a later revision.
    const isDropped = roll.stop !== undefined && !isFinished
    const entries = [...change.apply(isDropped ? now.finishedEntries : now.entries, now.entries)]
    const { trySeconds, text } = change
    const next = { ...now, trySeconds, accepted: [...change.accept], wait: undefined }
    if (roll.stop === undefined && isDeepStrictEqual(entries, now.entries)) {
      result = { revision: roll.target, isNew: false, leftOut: [] }
      return { rollout: roll.target === 0 ? undefined : next }
    }
    await checkEntries(context, entries)
    const isLeftOut = isDropped && !isDeepStrictEqual(entries, now.entries)
    const length = isLeftOut ? roll.target - now.firstUnfinished + 1 : 0
    const leftOut = Array.from({ length }, (_, at) => now.firstUnfinished + at)
    result = { revision: roll.target + 1, isNew: true, leftOut }
    const rollout = {
      ...next,
      roll: withNextTarget(roll),
      entries,
      finishedEntries: isFinished ? now.entries : now.finishedEntries,
      firstUnfinished: isFinished || isDropped ? roll.target + 1 : now.firstUnfinished,
    }
    return { rollout, revision: { change: text, leftOut, entries } }
  }
  await askState(() => store.commit(decide, options))
  return result
}

/** Validates the values that each node would get. */
async function checkEntries(
  { configuration }: SettingsContext,
  entries: readonly SettingEntry[],
): Promise<void> {
  if (Buffer.byteLength(JSON.stringify(entries)) > ENTRIES_BYTES_MAX) {
    throw new UsageError(`the network's settings may have at most ${ENTRIES_BYTES_MAX} bytes`, {
      remedy: 'unset some',
    })
  }
  for (const on of new Set([undefined, ...entries.map((one) => one.on)]))
    await configuration.check(valuesFor(entries, on === undefined ? [] : [on]))
}
