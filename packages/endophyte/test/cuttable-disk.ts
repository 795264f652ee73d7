/** An ext4 file system in a file, whose power can be cut. It needs root. */
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { chmod, mkdir, rename, truncate, writeFile } from 'node:fs/promises'
import { promisify } from 'node:util'

const DISK_BYTES = 2 ** 30

/**
 * Calls `EXT4_IOC_SHUTDOWN` with `EXT4_GOING_FLAGS_NOLOGFLUSH`, after which the file system writes
 * neither its cache nor its journal. It refuses a directory that is not a mount point.
 */
const SHUT_DOWN = `
  open(my $folder, '<', $ARGV[0]) or die $!;
  (stat $folder)[0] != (stat "$ARGV[0]/..")[0] or die 'it is not mounted';
  my $flags = pack('L', 2);
  ioctl($folder, 0x8004587d, $flags) or die $!`

async function run(program: string, ...args: readonly string[]): Promise<void> {
  await promisify(execFile)(program, args)
}

/** Returns why no such disk can be made here, or '' if one can. */
export function whyNoCuttableDisk(): string {
  return process.getuid?.() === 0 && existsSync('/dev/loop-control')
    ? ''
    : 'needs root and loop devices'
}

export class CuttableDisk implements AsyncDisposable {
  readonly #folder: string

  private constructor(folder: string) {
    this.#folder = folder
  }

  /** @param folder - the mount point to create. The image file is placed beside it. */
  static async create(folder: string): Promise<CuttableDisk> {
    const image = `${folder}.img`
    await mkdir(folder)
    await writeFile(image, '')
    await truncate(image, DISK_BYTES)
    await run('mkfs.ext4', '-q', '-E', 'lazy_journal_init', image)
    await run('mount', '-o', 'loop,noinit_itable', image, folder)
    await chmod(folder, 0o700)
    await run('sync', '--file-system', folder)
    return new CuttableDisk(folder)
  }

  /** Drops all that is not on the disk yet. Every later write fails. */
  async cutPower(): Promise<void> {
    await run('perl', '-e', SHUT_DOWN, this.#folder)
  }

  /** Mounts a copy of what is left. The old file system lives on while anything refers to it. */
  async restorePower(): Promise<void> {
    const image = `${this.#folder}.img`
    await run('umount', '--lazy', this.#folder)
    await run('cp', '--sparse=always', image, `${image}.new`)
    await rename(`${image}.new`, image)
    await run('mount', '-o', 'loop,noinit_itable', image, this.#folder)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await run('umount', '--lazy', this.#folder)
  }
}
