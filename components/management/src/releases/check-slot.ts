/** Finds out whether a slot can run on this machine, while the daemon still runs. */
import { execFile } from 'node:child_process'
import { access, constants } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { ConflictError, type Paths, type Release } from '@mycelium/component'
import { checkSignatures, verifyFolder } from '@mycelium/component/signed'
import { slotsIn } from './ledger.ts'
import { environmentOf, type OwnProgram, programIn } from './programs.ts'

const RUN_MS_MAX = 120_000

/** Rejects with the reason why the release cannot run here. */
export async function checkSlot(own: OwnProgram, paths: Paths, release: Release): Promise<void> {
  const folder = join(slotsIn(paths), release.id)
  const head = await verifyFolder(folder)
  checkSignatures(head, await own.trustedKeysOf(paths))
  const { kind, version, files } = head.manifest
  if (head.id !== release.id || kind !== 'release' || version !== release.version)
    throw new ConflictError(`its slot has another archive than the release ${release.version}`)
  const prebuilds = `prebuilds/linux-${process.arch}/`
  const native = files.find(({ path, isExecutable }) => isExecutable && path.startsWith(prebuilds))
  if (native === undefined) {
    throw new ConflictError(`it has no native code for ${process.arch}`, {
      remedy: `pack it from a build with ${prebuilds}`,
    })
  }
  // access(2) refuses on a file system that is mounted with noexec.
  await access(join(folder, native.path), constants.X_OK).catch((cause: unknown) => {
    const fix = 'mount the data directory without noexec'
    throw new ConflictError(`programs cannot run from ${folder}`, { cause, remedy: fix })
  })
  const { installed } = own.launch
  const { node, script } = programIn(folder, installed)
  const run = async (...args: readonly string[]): Promise<string> => {
    const options = { env: environmentOf({ installed, release }), timeout: RUN_MS_MAX } as const
    try {
      return (
        await promisify(execFile)(node, [script, ...args], { ...options, killSignal: 'SIGKILL' })
      ).stdout
    } catch (cause) {
      throw new ConflictError(`its command ${args[0]} failed: ${reasonOf(cause)}`, { cause })
    }
  }
  if ((await run('--version')).trim() !== version)
    throw new ConflictError(`its program does not say that it is ${version}`)
  await run(
    'config',
    'validate',
    '--data-dir',
    paths.dataFolder,
    '--config-dir',
    paths.configFolder,
  )
}

function reasonOf(failure: unknown): string {
  const { stderr = '', code, signal } = failure as Record<string, string | undefined>
  const [, line] = /^(?:mycelium: |(?=\w*Error\b))(.{1,300})/m.exec(stderr) ?? []
  return line ?? signal ?? `it ended with ${code}`
}
