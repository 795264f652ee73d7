/**
 * Measures how long the clients of a Compose project wait when one of its two machines loses power.
 * It runs `drill project`, which fails if the connection ends or a key is lost. The baseline is a
 * boot of the same project, after both machines have lost power.
 */
import { ProjectDrill } from '@mycelium/drills/testing'
import { figure, interruption, onLan } from './lan/kit.ts'

/** The roles of the failed machine, which the drill takes in rotation. */
const ROLES = [
  { name: 'active host with the virtual IP', ranGuest: true, heldAddress: true },
  { name: 'standby with the virtual IP', ranGuest: false, heldAddress: true },
  { name: 'active host without it', ranGuest: true, heldAddress: false },
] as const
const FAILURES_PER_ROLE = 7

export async function bench(): Promise<readonly object[]> {
  return await onLan(async (lan, { folder }) => {
    const kills = ROLES.length * FAILURES_PER_ROLE
    const init = { kills, deaths: ['plug'], seconds: 1, powerCut: true, slack: 1 } as const
    const deps = { folder, signal: interruption(), note: console.error }
    const report = await new ProjectDrill(lan, init, deps).run()
    const { ok, failures, rebootMs } = report
    if (!ok || rebootMs === null) throw new Error(failures.join('; '))
    const beside = (name: string, waits: readonly number[]): object =>
      figure(name, 'ms', waits, 'a reboot', [rebootMs])
    const byRole = ROLES.flatMap(({ name, ranGuest, heldAddress }) => {
      const own = report.kills.filter(
        (one) => one.ranGuest === ranGuest && one.heldAddress === heldAddress,
      )
      const [stalls, pages] = [own.map((one) => one.clientGapMs), own.map((one) => one.pageMs)]
      return [beside(`${name}: stall`, stalls), beside(`${name}: new connection`, pages)]
    })
    const longest = Math.max(...report.kills.map(({ clientGapMs }) => clientGapMs))
    return [...byRole, beside(`longest of all ${kills} stalls`, [longest])]
  })
}
