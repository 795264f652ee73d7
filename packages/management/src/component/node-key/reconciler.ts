/** Completes a replacement of this node's key, or undoes one that was interrupted. */
import { callerOf, type NodeCommands } from '@mycelium/component'
import { SecretStore } from '@mycelium/component/records'
import { publicKeyOf } from '@mycelium/identity'
import type { AbortOptions } from '@mycelium/interface'
import type { Context } from './context.ts'
import { removeReplacement, type Replacement } from './store.ts'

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
  // The loss of its authority is the last fact of a revocation.
  if (!isRevoked || membership.status().network?.authorities.some((one) => one === node))
    await callerOf<NodeCommands>(context)('revoke', { node, reason }, options)
  for (const secret of (await context.declaredSecrets?.()) ?? []) {
    const store = new SecretStore(context, secret)
    for (const record of new Set((await store.list(options)).map((one) => one.key)))
      await store.change(record, (entry) => secret.inherit(context, entry, node), options)
  }
}
