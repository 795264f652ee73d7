/** Finds the installed QEMU and checks its version and features. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { hostArchitecture } from '@mycelium/images'
import type { AbortOptions } from '@mycelium/interface'
import { findProgram, unlessAborted } from '@mycelium/interface/system'
import type { QemuAccelerator, QemuArchitecture } from '../core/qemu/qemu-machine.ts'
import {
  formatVersion,
  isOlder,
  machineTypeOf,
  missingFeatures,
  parseQemuVersion,
  QEMU_VERSION_MIN,
  type QemuAnswers,
  qemuBinary,
  qemuPackage,
  type QemuVersion,
  supportedMachineTypes,
} from '../core/qemu/qemu-probe.ts'
import { NoQemuError, QemuFeatureError, QemuStartError, QemuVersionError } from '../errors.ts'
import type { QmpClient } from './qmp-client.ts'
import { createProbeSpawner, type QemuSpawner } from './spawner.ts'

export interface QemuProbeInit extends AbortOptions {
  /** @default the architecture of this machine */
  readonly architecture?: QemuArchitecture
  /**
   * The directories to search, in the format of $PATH.
   * @default $PATH
   */
  readonly searchPath?: string
}

/** An installed QEMU that meets the requirements. */
export interface QemuProbe {
  readonly architecture: QemuArchitecture
  /** The absolute path of the program. */
  readonly binary: string
  readonly version: QemuVersion
  /** The machine type of this QEMU version. */
  readonly machineType: string
  /** All of its machine types that belong to supported versions. */
  readonly machineTypes: readonly string[]
}

/** The time limit for querying a QEMU, which normally takes 0.1 s. */
const ASK_LIMIT_MS = 10_000

/**
 * Finds QEMU and queries its features, in about 0.1 s. The caller should cache the result.
 *
 * Rejects with `ERR_ENDOPHYTE_NO_QEMU`, `ERR_ENDOPHYTE_QEMU_VERSION`, `ERR_ENDOPHYTE_QEMU_FEATURE`
 * or `ERR_ENDOPHYTE_QEMU_START`.
 */
export async function probeQemu(init: QemuProbeInit = {}): Promise<QemuProbe> {
  const architecture = init.architecture ?? hostArchitecture()
  const name = qemuBinary(architecture)
  const binary = findProgram(name, init.searchPath ?? process.env['PATH'] ?? '')
  if (binary === undefined) {
    throw new NoQemuError({ binary: name, packageName: qemuPackage(architecture) })
  }
  const version = parseQemuVersion(await askVersion(binary, init))
  if (!version || isOlder(version, QEMU_VERSION_MIN)) {
    throw new QemuVersionError({
      binary,
      found: version ? formatVersion(version) : 'unknown',
      needed: formatVersion(QEMU_VERSION_MIN),
    })
  }
  const machineType = machineTypeOf(architecture, version)
  const answers = await ask(binary, init)
  const missing = missingFeatures(answers, machineType)
  if (missing.length > 0) throw new QemuFeatureError({ binary, missing })
  const machineTypes = supportedMachineTypes(architecture, answers.machineTypes)
  return { architecture, binary, version, machineType, machineTypes }
}

/** Returns the output of `--version`. */
async function askVersion(binary: string, { signal }: AbortOptions): Promise<string> {
  try {
    const asked = await promisify(execFile)(binary, ['--version'], { ...(signal && { signal }) })
    return asked.stdout
  } catch (cause) {
    signal?.throwIfAborted()
    const { stderr = '' } = cause as { readonly stderr?: string }
    throw new QemuStartError({ reason: `${binary} --version failed`, output: stderr }, { cause })
  }
}

async function ask(binary: string, options: AbortOptions): Promise<QemuAnswers> {
  return await queryQemu(binary, 'tcg', options, async (qmp) => {
    const [commands, capabilities, machines] = await Promise.all(
      qmp.pipeline([
        { execute: 'query-commands' },
        { execute: 'query-migrate-capabilities' },
        { execute: 'query-machines' },
      ]),
    )
    return {
      commands: commands.map(({ name }) => name),
      capabilities: capabilities.map(({ capability }) => capability),
      machineTypes: machines.map(({ name }) => name),
    }
  })
}

/** Sends QMP commands to a QEMU that has no machine, and ends it afterwards. */
export async function queryQemu<Answer>(
  binary: string,
  accelerator: QemuAccelerator,
  options: AbortOptions & { readonly spawner?: QemuSpawner },
  use: (qmp: QmpClient) => Promise<Answer>,
): Promise<Answer> {
  // Every daemon probes, but one without QEMU never gets here.
  const { connectQmp } = await import('./qmp-client.ts')
  const limit = AbortSignal.timeout(ASK_LIMIT_MS)
  const signal = options.signal ? AbortSignal.any([options.signal, limit]) : limit
  const args = [
    '-nodefaults',
    '-no-user-config',
    '-display',
    'none',
    '-machine',
    'none',
    '-accel',
    accelerator,
    '-S',
    '-chardev',
    'socket,id=qmp,fd=3',
    '-mon',
    'chardev=qmp,mode=control',
  ]
  const process = await (options.spawner ?? createProbeSpawner()).spawn(
    binary,
    args,
    ['ignore', 'ignore', 'ignore', 'socket'],
    { signal },
  )
  try {
    const [, , , socket] = process.sockets
    if (!socket) throw new TypeError('spawner gave no socket for QMP')
    await using qmp = await connectQmp({ socket }, { signal })
    // Ctrl-C also reaches QEMU, and 7.2 can hang in its exit while a command is pending.
    return await unlessAborted(use(qmp), signal)
  } catch (cause) {
    options.signal?.throwIfAborted()
    const reason = `${binary} does not answer`
    throw new QemuStartError({ reason, output: String(cause) }, { cause })
  } finally {
    process.kill()
    await process.exited
  }
}
