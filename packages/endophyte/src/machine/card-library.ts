/** The library that gives a guest's network card its offloads. `native/src/card` has its source. */
import type { AbortOptions } from '@mycelium/interface'
import { pathOf } from '../core/qemu/qemu-descriptors.ts'
import { prebuiltLibrary } from '../prebuilds.ts'
import { type QemuProbe, queryQemu } from '../qemu/probe.ts'
import { createProbeSpawner, type QemuSpawner } from '../qemu/spawner.ts'
import { qemuUser } from '../qemu/user.ts'

const library = prebuiltLibrary('network_card')

/** Loads the library into a QEMU. One that fails to load it refuses to start with such a card. */
export const cardLibrary = {
  /** The descriptors that QEMU must inherit. */
  get descriptors(): readonly number[] {
    return [library()]
  },

  /** Extends QEMU's environment, if its numbers for the descriptors begin with `first`. */
  environment(first: number, { LD_PRELOAD: others }: NodeJS.ProcessEnv): { LD_PRELOAD: string } {
    return { LD_PRELOAD: [...(others ? [others] : []), pathOf(first)].join(':') }
  },
}

/**
 * Tests whether this QEMU can run guests with `deviceVersion: 2`, in about 0.1 s. One that is
 * linked statically cannot, for example. Rejects with `ERR_ENDOPHYTE_QEMU_START` if QEMU does not
 * answer in time, which says nothing about the library.
 */
export async function probeOffloads(
  { binary }: QemuProbe,
  options: AbortOptions = {},
): Promise<boolean> {
  const user = qemuUser('tcg')
  const spawn: QemuSpawner['spawn'] = async (command, args, descriptors, given) => {
    const socket = descriptors.length
    const { LD_PRELOAD } = cardLibrary.environment(socket + 1, process.env)
    return await createProbeSpawner().spawn(
      '/usr/bin/env',
      [`LD_PRELOAD=${LD_PRELOAD}`, command, ...args, '-netdev', `tap,id=network,fd=${socket}`],
      [...descriptors, 'socket', ...cardLibrary.descriptors],
      { ...given, ...(user && { user }) },
    )
  }
  try {
    const asking = { ...options, spawner: { spawn } }
    await queryQemu(binary, 'tcg', asking, (qmp) => qmp.execute('query-status'))
    return true
  } catch (error) {
    options.signal?.throwIfAborted()
    if (((error as Error).cause as Error | undefined)?.name === 'TimeoutError') throw error
    return false
  }
}
