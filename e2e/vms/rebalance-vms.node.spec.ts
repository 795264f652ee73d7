/** Tests `rebalance` and `capacity` with a real guest, on three daemons in this process. */
import { IS_LONG_FORM } from '@mycelium/test-support/long-form'
import { missingQemu } from '@mycelium/test-support/system'
import { expect, it, onTestFinished, vi } from 'vitest'
import { BUNDLE } from '../../packages/node/test/bundle.ts'
import { must, mycelium, Place } from '../../packages/node/test/commands-kit.ts'
import { layoutReader, PATIENCE, SMALL_GUEST, startNetwork } from '../support/small-guest-kit.ts'

it('rebalance moves a standby and a guest', { timeout: 600_000 }, async ({ skip }) => {
  skip(!IS_LONG_FORM, 'only in the long form')
  skip(missingQemu() !== undefined, missingQemu())
  const [, program = ''] = process.argv
  process.argv[1] = BUNDLE // A daemon starts the host processes of VMs as this program.
  const place = new Place()
  const words = (line: string): string[] => [...line.split(' '), '--data-dir', place.path('ann')]
  const run = (line: string) => must(...words(line))
  onTestFinished(async () => {
    await mycelium(...words('vm stop box')) // Its host processes go on without a daemon.
    await place[Symbol.asyncDispose]()
    process.argv[1] = program
  }, PATIENCE.timeout)
  const layoutOf = layoutReader(await startNetwork(place), run)
  const layout = () => layoutOf('box')
  const until = (look: () => Promise<string>, text: string) =>
    vi.waitFor(async () => expect(await look()).toContain(text), PATIENCE)
  /** Runs a move, and returns the layouts that were seen meanwhile. */
  const rebalance = async (plan: string, line = 'rebalance --yes'): Promise<string[]> => {
    const seen = new Set<string>()
    const done = run(line)
    let isDone = false
    void Promise.allSettled([done]).then(() => (isDone = true))
    await vi.waitUntil(async () => seen.add(await layout()) && isDone, PATIENCE)
    expect(await done).toContain(plan)
    return [...seen]
  }
  await until(() => run('capacity'), 'the others can carry all its work')
  await run(`vm create box ${SMALL_GUEST} --prefer ann --avoid cat`)
  await until(layout, 'on ann, in sync bob, 2 hosts')
  expect(await run('capacity')).toContain('the others can carry all its work')
  // Both this node and the other one report their load.
  for (const host of ['ann', 'bob']) {
    const used = new RegExp(`MiB used[^,]*, \\d+ MiB reserved on ${host}`)
    await vi.waitFor(async () => expect(await run('vm show box')).toMatch(used), PATIENCE)
  }

  await run('vm rules box --require ann --require cat --avoid=')
  const seen = await rebalance('A standby of the VM box moves from bob to cat')
  expect(seen.filter((one) => one.includes('in sync ,'))).toEqual([])
  await until(layout, 'on ann, in sync cat, 2 hosts')
  expect(await run('capacity')).toContain('Without cat, the VM box has no standby: no other')

  await run('vm rules box --require bob --require cat --prefer bob')
  await rebalance('The VM box moves from ann to bob')
  await until(layout, 'on bob, in sync cat, 2 hosts')
  await run('vm rules box --prefer cat')
  await rebalance('The VM box moves from bob to cat')
  await until(layout, 'on cat, in sync bob, 2 hosts')
  expect(await run('rebalance')).toBe('Nothing needs to move.\n')

  await run('vm rules box --require= --prefer=')
  const migrated = await rebalance('box', 'vm migrate box --to ann')
  expect(migrated.filter((one) => !one.includes('bob'))).toEqual([])
  await until(layout, 'on ann, in sync bob, 2 hosts')
})
