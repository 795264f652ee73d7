/** Forms a LAN of two machines that run the code of a checkout, such as that of a release. */
import { chmodSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import type * as Drills from '@mycelium/drills/testing'
import { packagePath } from '../../../../test-support/package-paths.ts'

export interface CheckoutLan {
  readonly lan: Drills.DrillLan
  /** A temporary directory. */
  readonly folder: string
  /** Imports a file of the checkout, by its path in `packages`. */
  readonly load: (path: string) => Promise<unknown>
  /** Makes later daemons and commands run this checkout again, after another one was used. */
  readonly useProgram: () => void
}

/** It uses the checkout's own drill code, which fits its commands and responses. */
export async function formLanOf(
  checkout: string,
  { ends, signal }: { readonly ends: AsyncDisposableStack; readonly signal: AbortSignal },
): Promise<CheckoutLan> {
  const load = (path: string): Promise<unknown> =>
    import(resolve(checkout, packagePath(path, checkout)))
  // The drill code starts every daemon and command from `process.argv[1]`.
  const useProgram = (): void => {
    process.argv[1] = resolve(checkout, 'packages/node/dist/bin.js')
  }
  const { DrillLan } = (await load('drills/dist/testing.js')) as typeof Drills
  const folder = mkdtempSync(join(tmpdir(), 'bench-lan-'))
  ends.defer(() => rmSync(folder, { recursive: true, maxRetries: 10 }))
  chmodSync(folder, 0o711) // QEMU runs as another user.
  useProgram()
  const lan = ends.use(await DrillLan.form({ folder, signal, note: console.error }, 3))
  return { lan, folder, load, useProgram }
}
