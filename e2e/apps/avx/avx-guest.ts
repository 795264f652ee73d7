/** Builds the guest that runs avx-user.c. */
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { guestEntries, programKernelArguments } from '../../../packages/images/src/core/guest.ts'
import {
  openBuildContext,
  packInitramfs,
} from '../../../packages/images/src/guest/build-context.ts'
import { prepareKernel } from '../../../packages/images/src/guest/kernel.ts'
import { staticProgram } from '../../../packages/images/src/static-programs.ts'
import { runTool } from '../../../test-support/system.ts'

/** Writes the files `BASE.kernel`, `BASE.initrd` and `BASE.arguments`. */
export async function writeAvxGuest(base: string): Promise<void> {
  const source = join(import.meta.dirname, 'avx-user.c')
  runTool('gcc', ['-O2', '-Wall', '-Werror', '-static', '-s', source, '-o', base])
  await using build = await openBuildContext({})
  const init = await staticProgram('init', build)
  const initrdPath = await packInitramfs(build, 'avx', [
    ...guestEntries({ init, program: { arguments: ['/avx-user'] } }),
    { type: 'file', path: 'root/avx-user', mode: 0o755, content: readFileSync(base) },
  ])
  copyFileSync((await prepareKernel(build)).kernelPath, `${base}.kernel`)
  copyFileSync(initrdPath, `${base}.initrd`)
  writeFileSync(`${base}.arguments`, programKernelArguments(build.architecture))
}
