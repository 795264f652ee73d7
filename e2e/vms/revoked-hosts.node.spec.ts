/** Revokes nodes under a real guest. Host processes outlive a daemon, but not its membership. */
import { missingQemu } from '@mycelium/test-support/system'
import { expect, it, onTestFinished, vi } from 'vitest'
import { BUNDLE } from '../../packages/node/test/bundle.ts'
import { must, mycelium, Place } from '../../packages/node/test/commands-kit.ts'
import { processesWith } from '../../packages/node/test/process-family.ts'
import { layoutReader, PATIENCE, SMALL_GUEST, startNetwork } from '../support/small-guest-kit.ts'

vi.setConfig({ testTimeout: 600_000 })

it.for([
  { role: 'standby', node: 'cat', after: 'on bob, in sync ann' },
  { role: 'active host', node: 'bob', after: 'on cat, in sync ann' },
])('a revoked $role ends its process', async ({ node, after }, test) => {
  test.skip(missingQemu() !== undefined, missingQemu())
  const [, program = ''] = process.argv
  process.argv[1] = BUNDLE // A daemon starts the host processes of VMs as this program.
  const place = new Place()
  const words = (line: string) => [...line.split(' '), '--data-dir', place.path('ann')]
  const run = (line: string) => must(...words(line))
  const hostsOn = (name: string) => processesWith('vm-host', place.path(name))
  onTestFinished(async () => {
    await mycelium(...words('vm stop box'))
    await place[Symbol.asyncDispose]()
    process.argv[1] = program
  }, PATIENCE.timeout)
  const layout = layoutReader(await startNetwork(place), run)
  const until = (look: () => Promise<string>, text: string) =>
    vi.waitFor(async () => expect(await look()).toContain(text), PATIENCE)
  await until(() => run('capacity'), 'the others can carry all its work')
  await until(() => run('status'), '3 voters')
  await run(`vm create box ${SMALL_GUEST} --prefer bob --avoid ann`)
  await until(() => layout('box'), 'on bob, in sync cat, 2 hosts')
  expect([hostsOn('bob').length, hostsOn('cat').length]).toEqual([1, 1])

  await run(`revoke ${node}`)
  await vi.waitFor(() => expect(hostsOn(node)).toEqual([]), PATIENCE)
  await until(() => layout('box'), after)
})
