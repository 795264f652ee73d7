/** Restarts three daemons with another version under real guests, and replaces their hosts. */
import type { Renewal } from '@mycelium/component'
import { IS_LONG_FORM } from '@mycelium/test-support/long-form'
import { missingQemu } from '@mycelium/test-support/system'
import { expect, it, onTestFinished, vi } from 'vitest'
import { BUNDLE } from '../../packages/node/test/bundle.ts'
import { must, mycelium, Place } from '../../packages/node/test/commands-kit.ts'
import { processesWith } from '../../packages/node/test/process-family.ts'
import { layoutReader, PATIENCE, SMALL_GUEST, startNetwork } from '../support/small-guest-kit.ts'

const NODES = ['ann', 'bob', 'cat']
const RENEWAL_PATIENCE = { timeout: 400_000, interval: 250 }

/** Returns the version that each host process of a VM was started with. */
function releasesOf({ folder }: Place, vm: string): string[] {
  return processesWith('vm-host', folder)
    .filter(({ words }) => words.includes(vm))
    .map(({ words }) => words[words.indexOf('--release') + 1] ?? '')
}

async function setUp() {
  const [, program = ''] = process.argv
  process.argv[1] = BUNDLE // A daemon starts the host processes of VMs as this program.
  const place = new Place()
  const component = `${import.meta.dirname}/../support/programs/renewing-component.ts`
  place.put('etc/config.yaml', `components: ['${component}']`)
  const words = (line: string, on = 'ann') => [...line.split(' '), '--data-dir', place.path(on)]
  const run = (line: string, on?: string) => must(...words(line, on))
  onTestFinished(async () => {
    // Host processes go on without a daemon.
    for (const vm of ['box', 'lone']) await mycelium(...words(`vm stop ${vm}`))
    await place[Symbol.asyncDispose]()
    process.argv[1] = program
  }, PATIENCE.timeout)
  const daemons = await startNetwork(place)
  const layout = layoutReader(daemons, run)
  const until = (look: () => Promise<string>, text: string) =>
    vi.waitFor(async () => expect(await look()).toContain(text), PATIENCE)
  await until(() => run('capacity'), 'the others can carry all its work')
  await until(() => run('status'), '3 voters')
  const restartAll = async (version: string): Promise<void> => {
    for (const [index, nodeName] of NODES.entries()) {
      const listen = daemons[index]?.status.listening.map((one) => one.replace(/\/p2p\/.*/, ''))
      await daemons[index]?.[Symbol.asyncDispose]()
      daemons[index] = await place.start(
        nodeName,
        { nodeName, ...(listen && { listen }) },
        { version },
      )
      await run('status --wait', nodeName)
    }
  }
  /** Calls the hook until it is done. */
  const renew = async (accept = 'nothing'): Promise<readonly string[]> => {
    const isDone = async () => {
      const said = await run(`renewing step --accept ${accept} -o json`)
      const renewal = JSON.parse(said) as Renewal
      return renewal.waits.length === 0 && renewal
    }
    return (await vi.waitUntil(isDone, RENEWAL_PATIENCE)).left
  }
  return { place, run, layout, until, restartAll, renew }
}

it('no old host process is left, unless it costs a standby', { timeout: 900_000 }, async (test) => {
  test.skip(!IS_LONG_FORM, 'only in the long form')
  test.skip(missingQemu() !== undefined, missingQemu())
  const { place, run, layout, until, restartAll, renew } = await setUp()
  const untilReleases = (vm: string, ...all: string[]) =>
    vi.waitFor(() => expect(releasesOf(place, vm)).toEqual(all), PATIENCE)
  await run(`vm create box ${SMALL_GUEST} --prefer ann --avoid cat`)
  await run(`vm create lone ${SMALL_GUEST} --standbys 0 --prefer bob`)
  await until(() => layout('box'), 'on ann, in sync bob, 2 hosts')
  await until(() => layout('lone'), 'on bob, in sync , 1 hosts')
  expect(await renew()).toEqual([])

  await restartAll('1.0.0')
  const seen = new Set<string>()
  const renewed = renew()
  let isOver = false
  void Promise.allSettled([renewed]).then(() => (isOver = true))
  await vi.waitUntil(async () => seen.add(await layout('box')) && isOver, RENEWAL_PATIENCE)
  expect(await renewed).toEqual([])
  // Only a move leaves the guest without a standby.
  const [firstChange] = [...seen].filter((one) => !/^on ann, in sync \w/.test(one))
  expect(firstChange).not.toContain('on ann')
  expect(await layout('box')).toBe('on ann, in sync bob, 2 hosts')
  expect(await layout('lone')).toBe('on bob, in sync , 1 hosts')
  await untilReleases('box', '1.0.0', '1.0.0')
  await untilReleases('lone', '1.0.0')
  await run('vm stop lone')

  await run('vm rules box --require ann --require bob')
  await restartAll('2.0.0')
  expect(await renew()).toEqual([expect.stringContaining('no further machine can be its standby')])
  await untilReleases('box', '1.0.0', '1.0.0')
  expect(await renew('standby')).toEqual([])
  expect(await layout('box')).toBe('on ann, in sync bob, 2 hosts')
  await untilReleases('box', '2.0.0', '2.0.0')
})
