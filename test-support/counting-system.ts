/**
 * Builds a tiny system for x86-64 that boots by its own loader. It counts its boots and its orderly
 * shutdowns, up to 9, and keeps printing them on the serial port as `boot 2 clean 1 login:`. With
 * UEFI under KVM, it also prints the nanoseconds of KVM's clock.
 */
import { execFileSync } from 'node:child_process'
import { mkdirSync, truncateSync } from 'node:fs'
import { join } from 'node:path'

/** The reason to skip a test with such a system, or the empty string. */
export const NOT_X86: string = process.arch === 'x64' ? '' : ' (skipped: it needs x86-64)'

/** Returns the path of its raw disk. */
export function makeCountingSystem(folder: string, firmware: 'bios' | 'uefi'): string {
  const run = (program: string, line: string, ...more: string[]): void => {
    execFileSync(program, [...line.split(' '), ...more], { cwd: folder, stdio: 'pipe' })
  }
  const sources = join(import.meta.dirname, 'counting-system')
  const disk = join(folder, `${firmware}.raw`)
  if (firmware === 'bios') {
    run('as', '-o bios.o', join(sources, 'bios.s'))
    run('ld', '-Ttext 0x7c00 -e 0x7c00 --oformat binary bios.o -o', disk)
    truncateSync(disk, 2 ** 22)
    return disk
  }
  const bare = '-mabi=ms -mno-red-zone -fno-stack-protector -fno-asynchronous-unwind-tables -fpie'
  mkdirSync(join(folder, 'esp/efi/boot'), { recursive: true })
  run('gcc', `${bare} -fno-ident -fcf-protection=none -c -o uefi.o`, join(sources, 'uefi.c'))
  run('ld', '-m i386pep --subsystem 10 -e start uefi.o -o esp/efi/boot/bootx64.efi')
  run('qemu-img', 'convert -f vvfat -O raw fat:12:esp', disk)
  return disk
}
