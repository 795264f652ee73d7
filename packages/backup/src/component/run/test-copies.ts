/** Keeps track of the copy that a test makes, so that none outlives its test. */
import { hash } from 'node:crypto'
import { isTestCopy } from '@mycelium/component/core'
import type { AbortOptions } from '@mycelium/interface'
import { NETWORK_KEY } from '../constants.ts'
import type { Context } from '../context.ts'
import type { Target } from '../store.ts'

/** Returns the name for the copy of a backup, and records that it may exist. It needs the lock. */
export async function beginTestCopy(
  context: Context,
  { target, key }: { readonly target: Target; readonly key: string },
  options: AbortOptions,
): Promise<string> {
  const testCopy = `backup-test-${hash('sha256', key).slice(0, 8)}`
  await removeTestCopies(context, target, options)
  await context.store.changeItem(target, NETWORK_KEY, { testCopy }, options)
  return testCopy
}

/** Removes the copies that tests have made, also those of a daemon that died. It needs the lock. */
async function removeTestCopies(
  { call, store, vmDisks, projectDisks }: Context,
  target: Target,
  options: AbortOptions,
): Promise<void> {
  const { testCopy } = await store.item(target, NETWORK_KEY, options)
  const names = (await call('vm.list', {}, options)).vms.map(({ name }) => name).filter(isTestCopy)
  for (const name of names) await vmDisks.erase(name, options)
  // The record of a project is created before its guest, and deleted after it.
  for (const name of new Set(names.concat(testCopy ?? []))) await projectDisks.erase(name, options)
  if (testCopy) await store.changeItem(target, NETWORK_KEY, { testCopy: undefined }, options)
}

/** Like {@link removeTestCopies}, but only logs a failure. The reconciler then tries again. */
export async function tryRemoveTestCopies(
  context: Context,
  target: Target,
  options: AbortOptions,
): Promise<void> {
  await removeTestCopies(context, target, options).catch((error: unknown) =>
    context.logger.log('warn', 'copy of a restore test not removed', { error: String(error) }),
  )
}
