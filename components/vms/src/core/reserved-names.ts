/** The names that no new project or VM may take. Those that have one already keep it. */
import { isTestCopy } from '@mycelium/component/core'

const RESERVED: readonly (readonly [Pick<RegExp, 'test'>, string])[] = [
  [{ test: isTestCopy }, 'the copies that test backups'],
  // With DHCP, a name becomes a host name at the router.
  [/^mycelium-(?:network|shared|vpn)$/, "the network's own addresses"],
  [/^(?:wpad|isatap|localhost)$/, 'a host that other devices of the LAN trust'],
]

/** Returns the refusal of a name that a user has chosen for a new project or VM, if any. */
export function whyReserved(name: string): string | undefined {
  const [, use] = RESERVED.find(([pattern]) => pattern.test(name)) ?? []
  return use && `the name ${name} is reserved for ${use}: choose another`
}
