/** Completes a replacement of this node's key, or undoes one that was interrupted. */
import { callerOf, type NodeCommands } from '@mycelium/component'
import { SecretStore } from '@mycelium/component/records'
import { publicKeyOf } from '@mycelium/identity'
import type { AbortOptions } from '@mycelium/interface'
import { pause, withTimeout } from '@mycelium/interface/system'
import { RETRY_MS } from './constants.ts'
import type { Context } from './context.ts'
import { removeReplacement, type Replacement } from './store.ts'

/** How long the revocation waits for the shared state, which it does not need itself. */
const INHERIT_MS_MAX = 60_000

/** Revokes whichever of the two keys this node has not started with. It can be repeated. */
export async function completeReplacement(
  context: Context,
  { former, next, name, labels }: Replacement,
  options: AbortOptions,
): Promise<void> {
  const { node } = context.membership
  // Only this reason keeps a stolen key from signing certificates with an earlier date.
  if (node !== former) await retire(context, { node: former, reason: 'compromised' }, options)
  if (node !== next) await retire(context, { node: next, reason: 'removed' }, options)
  if (node !== former && name !== undefined)
    await context.call('node.set', { node, name, addLabels: labels }, options)
  await removeReplacement(context)
  const outcome = node === former ? 'was interrupted, and is undone' : 'is complete'
  context.logger.log('info', `the replacement of the node key ${outcome}`)
}

async function retire(
  context: Context,
  { node, reason }: { readonly node: string; readonly reason: 'compromised' | 'removed' },
  options: AbortOptions,
): Promise<void> {
  const { membership } = context
  const key = publicKeyOf(node)
  const { state } = membership
  const isRevoked =
    reason === 'removed' ? state?.isNodeRevoked(key) : state?.isNodeCompromised?.(key)
  if (!isRevoked) await inheritInAdvance(context, node, options)
  // The loss of its authority is the last fact of a revocation.
  if (!isRevoked || membership.status().network?.authorities.some((one) => one === node))
    await callerOf<NodeCommands>(context)('revoke', { node, reason }, options)
  // A secret may have been sealed for it in between.
  await inherit(context, node, options)
}

/** Inherits before the revocation, which would otherwise mark the secrets and pause the backups. */
async function inheritInAdvance(
  context: Context,
  node: string,
  options: AbortOptions,
): Promise<void> {
  const { clock, logger } = context
  await withTimeout({ clock, ms: INHERIT_MS_MAX, ...options }, async (signal) => {
    for (; !signal.aborted; await pause(RETRY_MS, signal, clock)) {
      try {
        return await inherit(context, node, { signal })
      } catch (error) {
        logger.log('debug', 'secrets not inherited yet', { error: String(error) })
      }
    }
  })
  options.signal?.throwIfAborted()
}

async function inherit(context: Context, node: string, options: AbortOptions): Promise<void> {
  for (const secret of await context.declaredSecrets()) {
    const store = new SecretStore(context, secret)
    for (const record of new Set((await store.list(options)).map((one) => one.key)))
      await store.change(record, (entry) => secret.inherit(context, entry, node), options)
  }
}
