/** Runs the external programs that configure the kernel. */
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { missingPrograms, programDirectories } from '@mycelium/interface/system'
import { CniSystemError } from './errors.ts'

/** The shim binary. The same relative path works from src/, dist/ and the node's bundle. */
export const SHIM: URL = new URL(`../prebuilds/linux-${process.arch}/mycelium-cni`, import.meta.url)
/** The Debian and Ubuntu package of each program. */
const PACKAGES = { ip: 'iproute2', nft: 'nftables', nsenter: 'util-linux' } as const
const RUN_MS_MAX = 60_000
/** Room for a million conntrack entries, four times the kernel's default limit. */
const OUTPUT_BYTES_MAX = 64 * 2 ** 20

/** @throws {CniSystemError} if any of the programs is not installed */
export function checkPrograms(): void {
  const missing = missingPrograms(PACKAGES)
  if (missing) throw new CniSystemError(missing.message, { remedy: missing.fix })
}

/** Runs a program and returns its standard output. */
export function run(
  name: keyof typeof PACKAGES | 'shim',
  args: readonly string[],
  input = '',
): Promise<string> {
  const env = { PATH: programDirectories().join(':'), LC_ALL: 'C' }
  const limits = { timeout: RUN_MS_MAX, maxBuffer: OUTPUT_BYTES_MAX }
  return new Promise((resolve, reject) => {
    const file = name === 'shim' ? fileURLToPath(SHIM) : name
    const { stdin } = execFile(file, args, { env, ...limits }, (cause, printed, said) => {
      if (!cause) return resolve(printed)
      const why = (said || cause.message).trim().replaceAll(/[\s^]+/g, ' ')
      reject(new CniSystemError(`${name} failed: ${why.slice(0, 300)}`, { cause }))
    })
    stdin?.on('error', () => {}).end(input) // the exit status explains a failed write
  })
}
