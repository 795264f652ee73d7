/** What `lan range` does to the plan. */
import { toDo } from '@mycelium/interface/errors'
import {
  addressesOf,
  type AddressRange,
  clashIn,
  type LanPlan,
  NAME_ROUTER,
  type Pool,
  type Publication,
  type Refusal,
  sharesNeedAddress,
  slotOf,
  withPublication,
} from './plan.ts'

/**
 * Returns the plan with another pool. Between DHCP and a static range, no VM's address changes. A
 * change to or from the gateways' own addresses moves all VMs.
 */
export function withRange(plan: LanPlan, range: Pool | undefined): LanPlan | Refusal {
  const { publications, routing, usesOwnAddresses } = plan
  const kept = { publications, ...(routing && { routing }) }
  if (range === 'own') return onOwnAddresses(kept)
  if (range === 'dhcp') {
    const isRangeUsed = publications.some(({ address }) => address)
    return { ...(isRangeUsed ? plan : kept), isDhcp: true }
  }
  if (range && usesOwnAddresses) return movedInto({ ...kept, range })
  const all = addressesOf(range)
  const outside = publications.find(({ address, isLeased }) =>
    isLeased ? range === undefined : address && !all.includes(address),
  )
  if (outside === undefined) return { ...(range && { range }), ...kept }
  const { vm, address = usesOwnAddresses ? 'ports of its gateways' : 'an address from DHCP' } =
    outside
  const remedy =
    vm === NAME_ROUTER
      ? 'keep that address, or remove the domain and all HTTPS names'
      : `mycelium lan unpublish ${vm}`
  return { problem: toDo(`${vm} has ${address}`, remedy), isTaken: true }
}

function onOwnAddresses(plan: LanPlan): LanPlan | Refusal {
  const withShares = plan.publications.find(({ outgoing }) => outgoing)
  if (withShares) return sharesNeedAddress(withShares.vm)
  const publications = plan.publications.map(({ address, ...rest }): Publication =>
    address === undefined ? rest : { ...rest, isLeased: true },
  )
  const after = { ...plan, publications, isDhcp: true, usesOwnAddresses: true } as const
  return clashIn(after) ?? after
}

/** Gives each VM that needs an address one of the plan's range. */
function movedInto(plan: LanPlan & { readonly range: AddressRange }): LanPlan | Refusal {
  const left = new Map(plan.publications.map((one) => [slotOf(one) ?? '', 'no device']))
  let after: LanPlan | Refusal = plan
  for (const publication of plan.publications)
    if (!('problem' in after)) after = withPublication(after, publication, left)
  return after
}
