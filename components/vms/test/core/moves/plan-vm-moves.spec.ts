import { expect, it } from 'vitest'
import { planVmMoves, whyNotMoved } from '../../../src/core/moves/plan-vm-moves.ts'
import { ids, surveyed, type VmSketch } from '../placement/layout-kit.ts'

const SSD = { labels: ['ssd'] }
const NODES = { a: {}, b: SSD, c: SSD, d: { mebibytes: 210 }, e: { isDemoted: true } }
const plan = (...vms: VmSketch[]) => planVmMoves(surveyed(NODES, vms))
const steps = (...vms: VmSketch[]): string =>
  plan(...vms)
    .moves.map(({ kind, from, to }) => `${kind} ${from}>${to}`)
    .join(', ')

it.each<[Partial<VmSketch>, string]>([
  [{ rules: { prefer: ['b'] } }, 'guest a>b'],
  [{ rules: { prefer: ['c'] } }, 'standby b>c, guest a>c'],
  [{ rules: { avoid: ['b'] } }, 'standby b>c'],
  [{ rules: { require: ['ssd'] } }, 'guest a>b, standby a>c'],
  [{ rules: { require: ['ssd'], prefer: ['c'] } }, 'guest a>c'],
  [{ rules: { prefer: ['c'] }, hosts: 'a' }, 'guest a>c'],
  [{ rules: { prefer: ['d'] } }, 'standby b>d'],
  [{ rules: { prefer: ['d'] }, hosts: 'a' }, ''],
  [{ rules: { prefer: ['e'] } }, ''],
  [{ rules: { prefer: ['c'] }, survive: 'restart' }, 'standby b>c'],
  [{ rules: { prefer: ['c'] }, standbys: [] }, ''],
  [{ rules: { prefer: ['c'] }, isChanging: true }, ''],
])('a VM on a and b with %j', (more, expected) => {
  expect(steps({ name: 'db', hosts: 'ab', ...more })).toBe(expected)
})

it('crowded machines are no reason to move, but apartFrom is', () => {
  const vms = ['one', 'two', 'three'].map((name) => ({ name, hosts: 'a' }))
  expect(steps(...vms)).toBe('')
  expect(
    plan(...vms, { name: 'db', hosts: 'a', apartFrom: ['one'], survive: 'disk' }).moves,
  ).toEqual([
    expect.objectContaining({
      message: 'The VM one moves from a to b, because of --apart-from or a dedicated VM.',
    }),
  ])
})

it('says that a guest boots again, and why one stays against its rules', () => {
  const db = { name: 'db', hosts: 'ab', rules: { require: ['ssd'] } }
  expect(plan(db).moves[0]?.message).toContain('out of sync for a moment')
  expect(plan({ ...db, survive: 'disk' }).moves[0]?.message).toContain('It boots again there.')
  expect(plan({ ...db, survive: 'restart' }).obstacles.join()).toContain('would lose its volumes')
  expect(plan({ ...db, isStopped: true }).obstacles.join()).toContain('it does not run')
  expect(plan({ ...db, hosts: 'bca' }).obstacles.join()).toContain('no other machine can take it')
})

it.each([
  ['guest', 'ac', undefined],
  ['guest', 'bc', 'its hosts have changed'],
  ['standby', 'ba', 'its hosts have changed'],
  ['guest', 'ad', 'd lacks the memory'],
  ['standby', 'bx', 'x is unreachable, or hosts no VMs'],
  ['standby', 'be', 'e cannot host it: it is demoted: see mycelium node promote e'],
])('checks the move of a %s along %s', (kind, way, why) => {
  const [vm] = surveyed(NODES, [{ name: 'db', hosts: 'ab' }])
  const [from, to] = ids(way)
  expect(whyNotMoved(vm!, { kind, name: 'db', from: from!, to: to! })).toBe(why)
})
