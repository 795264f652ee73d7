/**
 * usage: restored-state.ts BUNDLE FOLDER, as the first process of a PID and a network namespace
 *
 * A guest runs on while its standby is off, and then its machine loses its power. The standby's
 * machine restores the shared state and boots the guest, and the other machine returns.
 */
import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { existsSync, globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { lan } from '../../support/project-network-kit.ts'
import { findings, show, type, until, untilProtected, VM } from './counting-guest.ts'

const [folder = ''] = process.argv.slice(3)
const fingerprint = (copy: string) => hash('sha256', readFileSync(join(copy, 'volume/image')))

await VM.create(lan.nodes[0])
await untilProtected(lan.nodes[0])
const { node } = (await show(lan.nodes[0])).vm
const lost = lan.nodes.find(({ id }) => id === node)!
const survivor = lan.otherThan(lost)
const replicated = await VM.advance(lost)
await survivor.pullPlug()
await until('the drop', async () => assert.deepEqual((await show(lost)).vm.protectedBy, []))
const unreplicated = await VM.advance(lost)
await lost.pullPlug()
const [newer = ''] = globSync(join(folder, lost.name, 'disks/box-*'))
const before = fingerprint(newer)

await assert.rejects(type(survivor, 'kv restore --from-disk'), /may boot from older copies/)
assert.match(await type(survivor, 'kv restore --from-disk --yes'), /may boot from older copies/)
await survivor.restorePower()
await until('the leases', () => show(survivor))
await until('the boot', () => VM.countAtBoot(survivor))
const count = await VM.countAtBoot(survivor)
assert(count >= replicated && count < unreplicated, `${replicated}, ${count}, ${unreplicated}`)
assert.match(await type(survivor, 'events'), /restored, so that may be an older copy/)
const { epoch } = (await show(survivor)).vm

await lost.restorePower()
await untilProtected(survivor)
assert.equal((await show(survivor)).vm.epoch, epoch)
await until('the finding of the copy', async () =>
  assert((await findings(survivor)).some(({ key }) => key.startsWith('vm-copy-set-aside'))),
)
assert.doesNotMatch(await type(survivor, 'events'), /missing/)
const [aside = ''] = globSync(`${newer}.*`)
assert.equal(fingerprint(aside), before)
await type(survivor, `vm delete-copy box --on ${lost.id}`)
assert(!existsSync(aside))
// A daemon that is killed reports no coverage.
await Promise.all(lan.nodes.map((one) => one.stopDaemon()))
process.exit(0)
