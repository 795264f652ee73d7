/**
 * usage: older-copy.ts BUNDLE FOLDER vm|project power|link, as the first process of a PID and a
 * network namespace
 *
 * A guest's standby falls behind, and then its machine loses its power or its link. The guest boots
 * from the standby's copy, and the machine returns.
 */
import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { existsSync, globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { DrillNode } from '@mycelium/drills/testing'
import { deploy, lan, writeProject } from '../../support/project-network-kit.ts'
import { findings, type Guest, show, type, until, untilProtected, VM } from './counting-guest.ts'

const [folder = '', kind, failure] = process.argv.slice(3)

const inApp = async (at: DrillNode, script: string): Promise<number> =>
  Number(await at.type(['exec', 'box', 'app', 'sh', '-c', script]))
const PROJECT: Guest = {
  async create(at) {
    writeProject('box', ['80:80'])
    await deploy(at, 'box', '--memory', '512', '--survive', 'memory')
  },
  advance: (at) => inApp(at, 'echo >> /data/count; sync; wc -l < /data/count'),
  countAtBoot: (at) => inApp(at, 'wc -l < /data/count'),
}

const guest = kind === 'vm' ? VM : PROJECT
await guest.create(lan.nodes[0])
await untilProtected(lan.nodes[0])
const { node } = (await show(lan.nodes[0])).vm
const lost = lan.nodes.find(({ id }) => id === node)!
const survivor = lan.otherThan(lost)
const replicated = await guest.advance(lost)

const standbyPid = (await show(survivor)).here?.pid ?? assert.fail('there is no standby')
process.kill(standbyPid, 'SIGSTOP')
await until('the drop', async () => assert.deepEqual((await show(lost)).vm.protectedBy, []))
const unreplicated = await guest.advance(lost)
await assert.rejects(type(survivor, 'vm accept-loss box --force'), /box runs on/)

if (failure === 'power') await lost.pullPlug()
else await lost.setConnected(false)
process.kill(standbyPid, 'SIGCONT')
const [newer = ''] = globSync(join(folder, lost.name, 'disks/box-*'))
// A guest that is only cut off goes on writing, and a project's disk is too large to read.
const files = ['state.json', ...(failure === 'power' && kind === 'vm' ? ['volume/image'] : [])]
const fingerprint = () => files.map((file) => hash('sha256', readFileSync(join(newer, file))))
const before = fingerprint()

await until('the finding', async () => {
  const { fix = '' } = (await findings(survivor)).find((one) => one.severity === 'critical') ?? {}
  assert.match(fix, /older copy on .*, last written .* UTC: mycelium vm accept-loss box$/)
})
assert.match(await type(survivor, kind === 'vm' ? 'vm list' : 'ps box'), /box +(is )?lost/)
await assert.rejects(type(survivor, 'vm start box'), /accept-loss box/)
const { epoch } = (await show(survivor)).vm

assert.match(await type(survivor, 'vm accept-loss box'), /was last written \d+ (s|min) ago/)
await until('the boot', () => guest.countAtBoot(survivor))
const count = await guest.countAtBoot(survivor)
assert(count >= replicated && count < unreplicated, `${replicated}, ${count}, ${unreplicated}`)
assert(BigInt((await show(survivor)).vm.epoch) > BigInt(epoch))

if (failure === 'power') await lost.restorePower()
else await lost.setConnected(true)
await untilProtected(survivor)
let remedy = ''
await until('the finding of the copy', async () => {
  const found = (await findings(survivor)).find(({ key }) => key.startsWith('vm-copy-set-aside'))
  remedy = /mycelium (vm delete-copy .*)/.exec(found?.fix ?? '')?.[1] ?? assert.fail()
})
assert.deepEqual(fingerprint(), before)

// The machine that has returned runs the guest from its new copy.
await type(survivor, 'vm migrate box')
await guest.advance(lost)
await type(survivor, remedy)
assert(!existsSync(newer))
await untilProtected(survivor)
await until('the end of the finding', async () =>
  assert(!(await findings(survivor)).some(({ key }) => key.startsWith('vm-copy-set-aside'))),
)
await assert.rejects(type(survivor, remedy), /has set aside no copy/)
assert.match(await type(survivor, 'events'), /box boots from the older copy of its disk/)

await type(survivor, 'vm stop box')
await assert.rejects(type(survivor, 'vm accept-loss box'), /no loss to accept/)
// A daemon that is killed reports no coverage.
await Promise.all(lan.nodes.map((one) => one.stopDaemon()))
process.exit(0)
