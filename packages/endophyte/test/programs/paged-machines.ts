/**
 * Starts a machine as if the host's page size were $PAGE_BYTES, and loads its state into a machine
 * with another page size. Run it with `native/test/page_size.c` preloaded.
 *
 * usage: paged-machines.ts OTHER_PAGE_BYTES
 */
import { prepareGuestImage } from '@mycelium/images'
import { createGuardedMachine } from '../../src/machine/guarded-machine.ts'
import { emulatedPlatform } from '../../src/core/probe/host-abilities.ts'
import { probeQemu } from '../../src/index.ts'

const qemu = await probeQemu()
const { hardware } = emulatedPlatform(qemu.architecture)
const init = {
  qemu,
  // Disable ACPI on every architecture, as it always is on arm64.
  hardware: { ...hardware, hasAcpi: false },
  accelerator: 'tcg',
  guest: await prepareGuestImage(),
  kernelArguments: '',
  memoryBytes: 64 * 2 ** 20,
} as const
await using active = createGuardedMachine(init, 'run')
await active.start()
const head = await active.saveHead()
const state = await active.stopAndSaveState().state
process.env['PAGE_BYTES'] = process.argv[2]
await using standby = createGuardedMachine(init, 'wait')
await standby.start()
await standby.load(head, state)
process.stdout.write('loaded')
