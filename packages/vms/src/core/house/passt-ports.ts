/** Above the ports that Linux gives to connections; a prime, so that round numbers lie apart. */
const FIRST = 61_000
const COUNT = 4_523

interface Lead {
  readonly own: number
  readonly guest: number
}

/**
 * The ports of a VM's passt: those that it was made with, and one for each other that is wanted.
 * That follows from the guest's, so that it does not lead elsewhere when others come and go.
 *
 * @param wanted - at most `PORTS_MAX`
 */
export function passtPorts(made: readonly Lead[], wanted: readonly number[] = []): readonly Lead[] {
  const guests = new Map(made.map(({ own, guest }) => [own, guest]))
  for (const guest of new Set(wanted.toSorted((one, other) => one - other))) {
    if (made.some((one) => one.guest === guest)) continue
    let at = guest % COUNT
    while (guests.has(FIRST + at)) at = (at + 1) % COUNT
    guests.set(FIRST + at, guest)
  }
  return [...guests].map(([own, guest]) => ({ own, guest }))
}
