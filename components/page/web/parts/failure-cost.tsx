import type { VNode } from 'preact'
import type { Overview } from '../client/network.ts'

type Props = Overview['machines'][number] & { readonly countMax?: number }

/** Says whether a machine may fail, and names the gravest `countMax` consequences. */
export function FailureCost({ state, mayFail, consequences, countMax = 1 }: Props): VNode {
  if (mayFail === undefined)
    return (
      <span class="muted">
        {state === 'up' ? 'That is not known now.' : 'It is out of service.'}
      </span>
    )
  const more = consequences.length > countMax ? ` (and ${consequences.length - countMax} more)` : ''
  const cost = `Without it, ${consequences.slice(0, countMax).join('; ')}${more}.`
  if (!mayFail)
    return (
      <p>
        <b class="toned bad">No.</b> {cost}
      </p>
    )
  return (
    <div>
      <p>
        <b class="toned good">Yes.</b> What runs now would go on.
      </p>
      {consequences.length > 0 && <small>{cost}</small>}
    </div>
  )
}
