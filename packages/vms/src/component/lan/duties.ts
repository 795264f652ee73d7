/** Says which LAN addresses a drained gateway has to hand over. */
import type { Departure, Duty } from '@mycelium/component'
import type { Published } from './commands.ts'

/** A drained gateway releases an address by itself, as soon as another one can hold it. */
export function addressDuties(all: readonly Published[], { node, moved }: Departure): Duty[] {
  return all.flatMap(({ vm, holder, standbys }) => {
    const id = `address/${vm}`
    // Between two holders, the address has none.
    if (holder !== node && !(moved.includes(id) && standbys.length > 0)) return []
    const fix = 'connect another of its gateways to that LAN'
    return {
      id,
      holders: holder === undefined ? [] : [holder],
      needed: 1,
      candidates: standbys,
      waitsFor: `another gateway to hold the LAN address of ${vm}`,
      loss: { name: 'gateway', message: `${vm} has no LAN address`, fix },
    }
  })
}
