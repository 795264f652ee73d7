/** Says which LAN addresses a drained gateway has to hand over. */
import type { Departure, Duty, ResultOf } from '@mycelium/component'
import { NAME_ROUTER } from '../../core/plan.ts'
import type { LAN_COMMANDS } from './commands.ts'

/** A drained gateway releases an address by itself, as soon as another one can hold it. */
export function addressDuties(
  { vms, shared, routes }: ResultOf<(typeof LAN_COMMANDS)['house.list']>,
  departure: Departure,
): Duty[] {
  const all = [...vms, ...(shared && routes?.length ? [{ ...shared, vm: NAME_ROUTER }] : [])]
  return holderDuties(all, departure, { kind: 'address', noun: 'LAN address' })
}

interface Held {
  readonly vm: string
  readonly holder?: string | undefined
  readonly standbys?: readonly string[] | undefined
}

/** Returns the duties for the things of one kind that gateways hold for VMs. */
export function holderDuties(
  all: readonly Held[],
  { node, moved }: Departure,
  { kind, noun }: { readonly kind: string; readonly noun: string },
): Duty[] {
  return all.flatMap(({ vm, holder, standbys = [] }) => {
    const id = `${kind}/${vm}`
    // Between two holders, the address has none.
    if (holder !== node && !(moved.includes(id) && standbys.length > 0)) return []
    const fix = 'connect another of its gateways to that LAN'
    return {
      id,
      holders: holder === undefined ? [] : [holder],
      needed: 1,
      candidates: standbys,
      waitsFor: `another gateway to hold the ${noun} of ${vm}`,
      loss: { name: 'gateway', message: `${vm} has no ${noun}`, fix },
    }
  })
}
