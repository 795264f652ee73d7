/**
 * A host process that keeps working after the files it was started from are gone. Run it in its own
 * mount namespace, with a TMPDIR that is then removed. It reports that it has started, and
 * continues on request.
 */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, mkdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { prepareGuestImage } from '@mycelium/images'
import { createRegion, shimPath } from '@mycelium/ram'
import { findGuard } from '../../src/machine/guard.ts'
import { MachineFactory } from '../../src/machine/machine-factory.ts'
import { probeQemu } from '../../src/index.ts'

const { kernelPath, initrdPath } = await prepareGuestImage()
const guest = { kernelPath: join(tmpdir(), 'kernel'), initrdPath: join(tmpdir(), 'initrd') }
copyFileSync(kernelPath, guest.kernelPath)
copyFileSync(initrdPath, guest.initrdPath)
const qemu = await probeQemu()
const init = { qemu, guest, accelerator: 'tcg', kernelArguments: '', memoryBytes: 64 * 2 ** 20 }
using machines = new MachineFactory({ ...init, accelerator: 'tcg' })
// A standby of a guest that fails over by rebooting does only this until its takeover.
machines.pinFiles()
// This loads the addon. The bundle keeps its addons open, but the sources do not.
createRegion({ bytes: 2 ** 16 }).close()
// Hide the programs, as an update that replaces them would.
const empty = join(tmpdir(), 'empty')
mkdirSync(empty)
for (const program of [findGuard(), shimPath()]) {
  execFileSync('mount', ['--bind', empty, dirname(program)])
}
await using active = machines.create('run')
await active.start()
for (const path of [empty, ...Object.values(guest)]) rmSync(path, { recursive: true })
process.stdout.write('begun')
await once(process.stdin, 'data')
process.stdin.destroy()

const head = await active.saveHead()
const state = await active.stopAndSaveState().state
await using standby = machines.create('wait')
await standby.start()
await standby.load(head, state)
process.stdout.write(standby.writer?.shimSocketFd === undefined ? 'no shim' : 'loaded')
