import { mkdir, readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createKey, describeFolder, withSignature, writeArchive } from '@mycelium/component/signed'
import type { TestNode } from '@mycelium/component/testing'
import { expect, it } from 'vitest'
import type { UpgradeStatus } from '../../src/component/upgrades/commands.ts'
import { INSTALLED, KEY } from './machine.ts'
import { createFolder, openManagement, problemsOf } from './management-kit.ts'

/** Returns the path of a signed release. */
async function pack(version: string, key = KEY): Promise<string> {
  const folder = await createFolder()
  const [files, out] = [join(folder, 'files'), join(folder, 'release.tar')]
  await mkdir(files)
  await writeFile(join(files, 'program'), version)
  const head = await describeFolder(files, { kind: 'release', name: 'mycelium', version })
  await writeArchive(out, withSignature(head, key.privateKey), files)
  return out
}

/** The third node is a light one, which is the first to try a release. */
async function openUpgrades() {
  const opened = await openManagement(['full', 'full', 'light'])
  const { network, one, machineOf, time, say } = opened
  return {
    ...opened,
    versions: () => network.nodes.map((node) => machineOf(node).version),
    begin: async (version: string) =>
      await say(one, `upgrade ${await pack(version)} --accept majority --no-wait`),
    untilUpgrade: (state: string) =>
      time.until(async () =>
        expect(await one.call('upgrades.status')).toMatchObject({ upgrade: { state } }),
      ),
    slotsOf: (node: TestNode) => readdir(join(machineOf(node).dataFolder, 'releases')),
  }
}

it('brings one machine at a time to a release, and an undo takes it back', async () => {
  const { one, two, three, say, versions, restarts, overlaps } = await openUpgrades()
  const said = await say(two, `upgrade ${await pack('1.0.0')} --accept majority`)
  expect(said).toMatch(/3 of 3 nodes have 1\.0\.0\n.*upgrade undo/)
  expect(versions()).toEqual(['1.0.0', '1.0.0', '1.0.0'])
  expect(restarts).toEqual([three, two, one])
  expect(await three.status()).toContain('upgrade: 3 of 3 nodes have 1.0.0')
  expect(await say(one, 'upgrade undo')).toContain('3 of 3 nodes run their installed program')
  expect(versions()).toEqual([INSTALLED, INSTALLED, INSTALLED])
  expect(overlaps).toEqual([])
})

it('a finished upgrade cannot be undone, and its machines remove the former release', async () => {
  const { one, three, say, begin, untilUpgrade, slotsOf, machineOf, time } = await openUpgrades()
  for (const version of ['1.0.0', '2.0.0']) {
    await begin(version)
    await untilUpgrade('done')
  }
  expect(await slotsOf(three)).toHaveLength(2)
  await say(one, 'upgrade finish')
  await expect(say(one, 'upgrade undo')).rejects.toThrow('no release before 2.0.0 is taken')
  await expect(begin('1.5.0')).rejects.toThrow('1.5.0 is not newer than 2.0.0')
  const { good } = machineOf(three).releases
  await time.until(async () => expect(await slotsOf(three)).toEqual([good?.id]))
  expect(machineOf(three).releases.floor).toBe('2.0.0')
})

it('refuses a foreign signature, a version that is not newer, and a light node', async () => {
  const { one, three, say, begin } = await openUpgrades()
  const foreign = await pack('1.0.0', createKey())
  await expect(say(one, `upgrade ${foreign}`)).rejects.toThrow('not signed by a key that this')
  await expect(begin(INSTALLED)).rejects.toThrow('pack with a higher --as')
  await expect(say(three, `upgrade ${await pack('1.0.0')}`)).rejects.toThrow('only full nodes')
  await expect(say(one, 'upgrade resume')).rejects.toThrow('there is no upgrade')
  expect(await say(one, 'upgrade status')).toContain('each node runs its installed program')
})

it('a failed try stops the upgrade, until it is resumed', async () => {
  const opened = await openUpgrades()
  const { one, three, say, begin, untilUpgrade, versions, machineOf, restarts } = opened
  machineOf(three).failure = 'it reached no other node'
  await begin('1.0.0')
  await untilUpgrade('stopped')
  expect(problemsOf(one)).toMatch(/it reached no other node.*upgrade resume/)
  expect(await say(one, 'upgrade status')).toMatch(new RegExp(`${three.id} .* failed its try`))
  await expect(say(one, 'upgrade finish')).rejects.toThrow('has not reached all machines')
  expect(restarts).toEqual([three])
  machineOf(three).failure = undefined
  await say(one, 'upgrade resume')
  expect(versions()).toEqual(['1.0.0', '1.0.0', '1.0.0'])
  expect(problemsOf(one)).toBe('')
})

it('no daemon restarts while a machine refuses the release, until that is skipped', async () => {
  const opened = await openUpgrades()
  const { one, two, say, begin, untilUpgrade, versions, machineOf, restarts } = opened
  machineOf(two).trustedKeys = []
  await begin('1.0.0')
  await untilUpgrade('blocked')
  expect(problemsOf(one)).toMatch(/refuses it: it is not signed by a key.*upgrade skip/)
  expect(restarts).toEqual([])
  await say(one, `upgrade skip ${two.id}`)
  await untilUpgrade('done')
  expect(versions()).toEqual(['1.0.0', INSTALLED, '1.0.0'])
})

it('a pause ends with the try that has begun', async () => {
  const { one, say, begin, untilUpgrade, time, guest, restarts } = await openUpgrades()
  guest.renewalWaits = ['web to move']
  await begin('1.0.0')
  await time.until(() => expect(restarts).toHaveLength(1))
  await one.call('upgrades.pause')
  await untilUpgrade('paused')
  await time.pass(30_000)
  expect(restarts).toHaveLength(1)
  await say(one, 'upgrade resume --no-wait')
  await time.until(async () => expect((await one.status()).join()).toContain('for web to move'))
  guest.renewalWaits = []
  expect(await say(one, 'upgrade renew')).toContain('No guest has an old process any more.')
  await time.until(async () => expect(await one.call('machines.show')).not.toHaveProperty('turn'))
})

it('a machine that was off gets the release from any member when it returns', async () => {
  const { one, three, begin, untilUpgrade, versions, time } = await openUpgrades()
  await three.kill()
  await begin('1.0.0')
  await untilUpgrade('done')
  await time.during(one.kill())
  await time.during(three.start())
  await time.until(() => expect(versions()).toEqual(['1.0.0', '1.0.0', '1.0.0']))
})

it('under the policy quorum, no machine takes a release before it is approved', async () => {
  const { one, begin, untilUpgrade, versions, decisions, restarts } = await openUpgrades()
  decisions.areNeeded = true
  expect(await begin('1.0.0')).toContain('mycelium approve p1')
  await untilUpgrade('blocked')
  expect(problemsOf(one)).toContain('no decision approves this release')
  expect(restarts).toEqual([])
  decisions.approved.push(...decisions.proposed)
  await untilUpgrade('done')
  expect(versions()).toEqual(['1.0.0', '1.0.0', '1.0.0'])
})

it('an upgrade finishes by itself a day after it is done', async () => {
  const { network, one, begin, untilUpgrade, clock, time } = await openUpgrades()
  await begin('1.0.0')
  await untilUpgrade('done')
  const canUndoAfter = async (hours: number): Promise<boolean> => {
    // The hours pass at no cost while no daemon runs.
    for (const node of network.nodes) await time.during(node.kill())
    await clock.advance(hours * 3_600_000)
    for (const node of network.nodes) await time.during(node.start())
    await time.pass(15_000)
    return ((await one.call('upgrades.status')) as UpgradeStatus).upgrade.canUndo
  }
  expect([await canUndoAfter(23), await canUndoAfter(1)]).toEqual([true, false])
})
