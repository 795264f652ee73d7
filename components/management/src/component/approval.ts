/** The network's approval of a release or a component, under the policy `upgrades`. */
import type { ApprovalSubject, NodeContext } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { advise, type Advised } from '@mycelium/interface/errors'

/**
 * Returns why the network does not approve an archive, with the remedy, or `undefined` if it does.
 * It reads only this node's copy of the decision log, and approves nothing while that is behind.
 */
export function missingApproval(
  { trust }: Pick<NodeContext, 'trust'>,
  subject: ApprovalSubject,
): Advised | undefined {
  const approval = trust.approvalOf?.(subject) ?? 'unknown'
  if (approval === 'approved' || approval === 'unneeded') return undefined
  if (approval === 'unknown') {
    return advise(
      "this node has not caught up with the network's decisions",
      'try again in a moment, or see mycelium decisions',
    )
  }
  const { kind, name, id } = subject
  return advise(
    `the policy upgrades is quorum, and no decision approves this ${kind}`,
    'on a quorum of full nodes, run mycelium propose ' +
      (kind === 'release' ? `upgrade ${id}` : `component ${name} ${id}`),
  )
}

/**
 * Proposes an archive that needs a decision, with this node's approval. Rejects on a light node.
 *
 * @returns the id for `mycelium approve`, or `undefined` if no proposal waits for other nodes
 */
export async function requestApproval(
  { trust, call }: Pick<NodeContext, 'trust' | 'call'>,
  subject: ApprovalSubject,
  options: AbortOptions,
): Promise<string | undefined> {
  if (trust.approvalOf?.(subject) !== 'missing') return undefined
  const { kind, name, id } = subject
  const change = kind === 'release' ? { type: 'upgrade', id } : { type: 'component', name, id }
  // SAFETY: this is part of the released output of `propose`.
  const { proposal } = (await call('propose', { change }, options)) as {
    proposal: { id: string; state: string }
  }
  return proposal.state === 'decided' ? undefined : proposal.id
}
