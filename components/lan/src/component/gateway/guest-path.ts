/** Checks the path of guests on this machine, with a gateway that exists only meanwhile. */
import { randomInt } from 'node:crypto'
import type { AbortOptions } from '@mycelium/interface'
import { withClock } from '@mycelium/interface/system'
import type { GuestPathResult } from '../../core/guest-path-result.ts'
import { answerWith } from '../../core/name-table.ts'
import { macOf } from '../../core/networked-vm.ts'

const FAILURES = {
  arp: "a guest gets no answer to its ARP request for the gateway's address",
  dns: "a guest gets no answer from the gateway's name service",
  passt: 'passt carries no connection',
} as const

/** What to do if passt is installed, but does not run. */
export const PASST_REMEDY =
  'passt needs user namespaces: look for denials by AppArmor or SELinux in journalctl -k, ' +
  'and check sysctl user.max_user_namespaces'

/**
 * Sends a guest's packets to the name service, and through passt to a local socket. None of them
 * leaves this machine. It takes at most 5 s.
 *
 * @throws {NotReadyError} neither a TAP interface nor passt is available
 * @throws {PasstMissingError} there is a TAP interface, but no passt
 */
export async function checkGuestPath(options: AbortOptions = {}): Promise<GuestPathResult> {
  // Every command loads this file.
  const { PasstMissingError, probeAsGuest } = await import('@mycelium/gateway')
  const { openUplink } = await import('./uplink.ts')
  // A link-local subnet of four addresses hides no route, and is unlikely to be in use.
  const [subnet, first] = [`169.254.${randomInt(200, 250)}`, 4 * randomInt(64)]
  const [router, address] = [`${subnet}.${first + 1}`, `${subnet}.${first + 2}`]
  const uplink = openUplink(
    { ...withClock({}), logger: { log: () => {} } },
    {
      name: 'myc-doctor%d',
      address: `${router}/30`,
      isAnswer: () => false,
      answerLocally: (question, asker) => answerWith(() => [], question, asker),
    },
  )
  const { segment, egress, passt = egress?.passt } = uplink
  const hasInterface = egress !== undefined
  try {
    if (passt === undefined) throw new PasstMissingError()
    const guest = { address, mac: macOf(address) }
    const failed = await probeAsGuest({ segment, passt }, { guest, router }, options)
    if (failed === undefined) return { hasInterface }
    const message = failed.why ? `passt does not start: ${failed.why}` : FAILURES[failed.step]
    const fix =
      failed.step === 'passt'
        ? PASST_REMEDY
        : 'let firewalls and network managers leave the interfaces myc* alone'
    return { hasInterface, failure: { message, fix } }
  } finally {
    segment.close()
  }
}
