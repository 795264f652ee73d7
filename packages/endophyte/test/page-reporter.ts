import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { runCompiler } from '@mycelium/test-support/compiler'
import { root } from '@mycelium/test-support/system'

/** Why this machine cannot run native/test/guest/page_reporter.c. Undefined if it can. */
export const WHY_NO_REPORTER: string | undefined =
  process.arch === 'x64' ? undefined : 'the guest that reports pages is written for x86'

/** The content of the disk that the guest maps. */
export const MAPPED_CONTENT: Uint8Array = new Uint8Array(
  Uint32Array.from({ length: 2 ** 19 }, (_, index) => index).buffer,
)

/** Writes that disk. Everybody may write to it, so that only the mapping protects it. */
export function writeMappedDisk(path: string): { path: string; mappedBytes: number } {
  writeFileSync(path, MAPPED_CONTENT)
  chmodSync(path, 0o666)
  return { path, mappedBytes: MAPPED_CONTENT.length }
}

/** Returns the path of a new kernel `page-reporter`, which needs 64 MiB and that disk. */
export async function compilePageReporter(directory: string): Promise<string> {
  const kernel = join(directory, 'page-reporter')
  await runCompiler('gcc', [
    ...['-m32', '-O2', '-Wall', '-Werror', '-ffreestanding', '-mgeneral-regs-only', '-fno-pie'],
    ...['-fno-stack-protector', '-fcf-protection=none', '-nostdlib', '-static'],
    // The Multiboot header must be in the file's first 8 KiB.
    ...['-Wl,-N,-Ttext=0x100000,--build-id=none,--no-warn-rwx-segments', '-o', kernel],
    join(root, 'native/test/guest/page_reporter.c'),
  ])
  chmodSync(kernel, 0o644) // QEMU runs as another user
  return kernel
}
