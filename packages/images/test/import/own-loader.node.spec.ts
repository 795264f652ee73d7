/** Imports disks that real tools have written, and compares them with the original. */
import { execSync } from 'node:child_process'
import { hash, randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import {
  type ImageInfo,
  type ImageStore,
  isDiskFile,
  listDiskExtents,
  openImageStore,
  type OwnLoaderSource,
  prepareFirmware,
} from '../../src/index.ts'
import { ociArchive, tar } from '../archive-kit.ts'
import { lacking } from '../lacking.ts'

const MIB = 2 ** 20
const missing =
  process.arch === 'x64'
    ? lacking('qemu-img', 'sfdisk', 'xz', 'bzip2', 'zip')
    : ' (skipped on arm64)'

/** Has boot code, and enough holes that tar needs three blocks to list them. */
const DISK = Buffer.alloc(MIB)
for (let at = 32_768; at < MIB; at += 32_768) randomBytes(512).copy(DISK, at)
DISK.write('ebfe', 'hex')
DISK.write('55aa', 510, 'hex')

const item = (type: number, quantity: number, unit: string): string =>
  `<Item><r:AllocationUnits>${unit}</r:AllocationUnits><r:ResourceType>${type}</r:ResourceType>
  <r:VirtualQuantity>${quantity}</r:VirtualQuantity></Item>`
const ovf = (more = ''): string => `<?xml version="1.0"?>
<Envelope><References><File ovf:href="R&amp;D%201.vmdk" ovf:id="f"/></References>
<Disk ovf:fileRef='f'/><!-- <Disk ovf:fileRef="old"/> -->
${item(3, 2, 'hertz * 10^6')}${more}</Envelope>`
const convert = (format: string, to = 'x'): string =>
  `qemu-img convert -f raw -O ${format} disk ${to}`
const vmdk = (kind: string, to?: string): string => convert(`vmdk -o subformat=${kind}`, to)
const STREAM = vmdk('streamOptimized', '"R&D 1.vmdk"')
const FLAT = `${vmdk('monolithicFlat', 'a.vmdk')}; mv a.vmdk x`
const OVA = 'tar -cf x vm.* *.vmdk'

let home: string
let store: ImageStore
const path = (name = ''): string => join(home, 'files', name)
const sh = (script: string): void =>
  void execSync(`set -e; PATH=$PATH:/usr/sbin; ${script}`, { cwd: path(), stdio: 'pipe' })

async function imported(more: Partial<OwnLoaderSource> = {}, name = 'x'): Promise<ImageInfo> {
  const extentPaths = await listDiskExtents(path('x'))
  return await store.importImage(name, {
    format: 'disk',
    diskPath: path('x'),
    extentPaths,
    ...more,
  })
}

async function expectDisk(name: string, content: Uint8Array): Promise<void> {
  const { diskPath = '' } = await store.openImage(name)
  expect(basename(diskPath)).toBe(hash('sha256', content))
  expect(readFileSync(diskPath).equals(content)).toBe(true)
}

/** Writes the descriptors of a hybrid ISO with a loader for each platform. */
function writeIso(...platforms: readonly number[]): void {
  const iso = Buffer.from(DISK).fill(0, 0x8000, 0x1_0000)
  iso.write('\x01CD001', 0x8000)
  iso.writeUInt32LE(MIB / 2_048, 0x8050)
  iso.write('\0CD001\x01EL TORITO SPECIFICATION', 0x8800)
  iso.writeUInt32LE(20, 0x8847)
  for (const [index, platform] of platforms.entries()) {
    iso.set([index === 0 ? 1 : 0x91, platform], 20 * 2_048 + 64 * index)
    iso[20 * 2_048 + 64 * index + 32] = 0x88
  }
  writeFileSync(path('x'), iso)
}

test('arm64 has no firmware', async () => {
  await expect(prepareFirmware('uefi', { architecture: 'aarch64' })).rejects.toThrow(
    'only on x86-64',
  )
})

describe.skipIf(missing !== '')(`a disk with its own loader${missing}`, () => {
  beforeAll(async () => {
    home = mkdtempSync(join(tmpdir(), 'images-'))
    store = await openImageStore({ folder: join(home, 'store'), quotaBytes: 24 * MIB })
    await Promise.all([prepareFirmware('bios'), prepareFirmware('uefi')])
  }, 300_000)
  beforeEach(() => {
    mkdirSync(path())
    writeFileSync(path('disk'), DISK)
    writeFileSync(path('vm.ovf'), ovf())
  })
  afterEach(async () => {
    expect(readdirSync(join(home, 'store/work'))).toEqual([])
    for (const { name } of store.listImages()) await store.removeImage(name)
    rmSync(path(), { recursive: true })
  })
  afterAll(async () => {
    await store.stop()
    rmSync(home, { recursive: true })
  })

  test.each([
    ['raw', 'bzip2 <disk >x'],
    ['qcow2', `${convert('qcow2', 'a')}; xz -0 <a >x`],
    ['vmdk', `${convert('vmdk', 'a')}; echo hello >README; zip x.zip README a; mv x.zip x`],
    ['vmdk', FLAT],
    ['vmdk', `mkdir d; ${vmdk('twoGbMaxExtentSparse', '"d/a b.vmdk"')}; tar -cf x d`],
    ['vhdx', convert('vhdx -o block_size=1M')],
    ['vdi', convert('vdi')],
    ['vhd', convert('vpc -o force_size')],
    ['vhd', convert('vpc -o force_size,subformat=fixed')],
    ['raw', 'cp --sparse=always disk disk.raw; tar -cSzf x --format=oldgnu disk.raw'],
    ['raw', 'touch ._a.img; zip -0 -fz x.zip disk ._a.img; mv x.zip x'],
    ['vmdk', `${STREAM}; ${OVA}; mv x a.ova; zip - a.ova | cat >x`],
  ])('is read as %s after %s', async (format, script) => {
    sh(script)
    expect(await isDiskFile(path('x'))).toBe(true)
    expect(await imported()).toMatchObject({
      ownLoader: { firmware: 'bios', medium: 'disk' },
      findings: { format },
    })
    await expectDisk('x', DISK)
  })

  test('is joined from extents in the order of a descriptor that Windows has saved', async () => {
    sh(`head -c 512K disk >h; qemu-img convert -f raw -O vmdk h z.vmdk; mv disk a.vmdk`)
    const lines = [
      '\ufeff# Disk DescriptorFile',
      'RW 1024 SPARSE "z.vmdk"',
      'RW 1024 FLAT "a.vmdk" 1024 ',
    ]
    writeFileSync(path('x'), lines.join('\r\n'), 'utf16le')
    await imported()
    await expectDisk('x', DISK)
  })

  test.each([
    ['<vmw:Config vmw:key="firmware" vmw:value="efi"/>', 'byte * 2^30', 3, 'sha256sum --tag'],
    ['<Firmware type="EFI64"/>', 'MegaBytes', 3_072, 'sha1sum'],
  ])('follows an OVF with %s', async (firmware, unit, memory, sum) => {
    writeFileSync(path('vm.ovf'), ovf(item(4, memory, unit) + firmware))
    sh(`${STREAM}; ${sum} vm.ovf *.vmdk >vm.mf; ${OVA}`)
    expect(await imported()).toMatchObject({
      ownLoader: { firmware: 'uefi' },
      findings: { reason: 'its OVF says so', appliance: { cpus: 2, memoryMebibytes: 3_072 } },
    })
  })

  test.each([
    ['uefi', 'gpt', ''],
    ['uefi', 'dos', ''],
    ['bios', 'gpt', '128,64,21686148-6449-6E6F-744E-656564454649'],
  ])(
    'boots by %s with an EFI partition in a table of type %s %s',
    async (firmware, label, more) => {
      const sfdisk = 'sfdisk --no-reread --no-tell-kernel'
      sh(`cp disk x; printf 'label: ${label}\n64,64,U\n${more}\n' | ${sfdisk} x`)
      sh('dd if=disk of=x bs=440 count=1 conv=notrunc')
      expect((await imported()).ownLoader).toEqual({ firmware, medium: 'disk' })
      sh('truncate -s 48K x')
      await expect(imported({}, 'cut')).rejects.toThrow('it is truncated')
    },
  )

  test('may be an ISO, whose catalog names the firmware', async () => {
    writeIso(0, 0xef)
    expect((await imported({}, 'a')).findings?.reason).toContain('both')
    expect((await imported({ boot: 'uefi' }, 'b')).ownLoader?.firmware).toBe('uefi')
    writeIso(0xef)
    expect((await imported({}, 'c')).ownLoader).toEqual({ firmware: 'uefi', medium: 'cdrom' })
    await expect(imported({ boot: 'bios' })).rejects.toThrow('boots only by UEFI')
    writeIso()
    await expect(imported()).rejects.toThrow('an ISO without a boot loader')
    sh('truncate -s -2K x')
    await expect(imported()).rejects.toThrow('it is truncated')
  })

  test.each([
    ['has a backing file', 'qemu-img create -f qcow2 -b $PWD/disk -F raw x'],
    ['needs its parent', `${convert('vmdk', 'a')}; qemu-img create -f vmdk -b $PWD/a -F vmdk x`],
    [
      'holds its own data',
      `${convert('vmdk')}; dd if=/dev/zero of=x bs=4 seek=3 count=2 conv=notrunc`,
    ],
    ['holds its own data', `${FLAT}; cp x a-flat.vmdk; sed -i 's/ FLAT / SPARSE /' x`],
    ['not a .vmdk beside it', `${FLAT}; sed -i "s|a-flat|$PWD/a-flat|" x`],
    ['not a .vmdk beside it', `${FLAT}; sed -i s/a-flat.vmdk/disk/ x`],
    ['missing or not a file', `${FLAT}; ln -sf disk a-flat.vmdk`],
    ['which is not in it', `ln -s $PWD/disk "R&D 1.vmdk"; ${OVA}`],
    ['an archive that has both', `${FLAT}; gzip x; mv x.gz x`],
    ['one extent of a VMDK', `${vmdk('twoGbMaxExtentSparse', 'a.vmdk')}; mv a-s001.vmdk x`],
    ['truncated', `${FLAT}; truncate -s -512 a-flat.vmdk`],
    ...['qcow2', 'vmdk', 'vdi', 'vpc'].map((format) => [
      'truncated',
      `${convert(format)}; truncate -s -200K x`,
    ]),
    ['truncated', 'zip - disk | head -c -30 >x'],
    ['CRC-32', 'zip -0 x.zip disk; mv x.zip x; echo oops | dd of=x seek=9 conv=notrunc'],
    ['encrypted', 'zip -P word - disk >x'],
    ['checksum in its manifest', `${STREAM}; sha1sum --tag *.vmdk >vm.mf; cp disk *.vmdk; ${OVA}`],
    ['it has 2 disks', `sed -i 's/<!--//' vm.ovf; tar -cf x vm.ovf`],
    ['it has 2 disks', 'cp disk more; tar -cf x disk more'],
    ['holds no disk', 'touch README; tar -cf x README'],
    ['more than 4 times', 'gzip <disk | gzip | gzip | gzip | gzip >x'],
    ['an OVF without its disk', 'cp vm.ovf x'],
    ['a web page', 'echo "<!DOCTYPE html>" >x'],
    ['qemu-img convert', 'qemu-img create -f qed x 1M'],
    ['give --boot bios', 'truncate -s 1M x'],
    ['the store may take', 'yes | head -c 25M | gzip -1 >x'],
  ])('is refused with "%s" after %s', async (reason, script) => {
    sh(script)
    await expect(imported()).rejects.toThrow(reason)
  })

  test('is told from a container, and from a format that it should not have', async () => {
    for (const content of [
      ociArchive({ layers: [[{ path: 'a.img' }]], config: {} }),
      tar([{ path: 'a.img' }, { path: 'index.json' }]),
      'BZh',
    ]) {
      writeFileSync(path('x'), content)
      expect(await isDiskFile(path('x'))).toBe(false)
    }
    sh('cp disk x')
    await expect(imported({ diskFormat: 'qcow2' })).rejects.toThrow('its format is raw')
  })

  test('counts without its holes, and keeps its digest when another node adds it', async () => {
    sh('cp disk x; truncate -s 40M x; echo end >>x')
    const { digest } = await imported()
    await expectDisk('x', readFileSync(path('x')))
    const { diskPath = '', ...kernel } = await store.openImage('x')
    expect(await store.importImage('y', { format: 'raw', diskPath, kernel })).toMatchObject({
      digest,
    })
  })
})
