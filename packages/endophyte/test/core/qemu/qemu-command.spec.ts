import { expect, test } from 'vitest'
import { buildQemuArguments } from '../../../src/core/qemu/qemu-command.ts'
import {
  KERNEL_ARGUMENTS_BYTES_MAX,
  MEMORY_BYTES_MAX,
  MEMORY_BYTES_MIN,
  MEMORY_BYTES_STEP,
  type QemuMachine,
  VCPUS_MAX,
} from '../../../src/core/qemu/qemu-machine.ts'

const machine: QemuMachine = {
  architecture: 'x86_64',
  accelerator: 'tcg',
  machineType: 'pc-q35-7.2',
  cpuModel: 'qemu64-v1',
  memoryBytes: 256 * MEMORY_BYTES_STEP,
  vcpus: 1,
  kernelArguments: 'console=ttyS0 quiet',
  deviceArguments: [],
}

const GOLDEN = `
-nodefaults -no-user-config
-sandbox on,obsolete=deny,elevateprivileges=deny,spawn=deny,resourcecontrol=deny
-display none -vga none
-machine pc-q35-7.2,memory-backend=mem,suppress-vmdesc=on
-accel tcg -cpu qemu64-v1,enforce -m 256M -smp 1
-object memory-backend-file,id=mem,size=256M,share=on,mem-path=/proc/self/fd/6
-kernel /proc/self/fd/8 -initrd /proc/self/fd/9 -append console=ttyS0|quiet
-chardev socket,id=qmp,fd=3 -mon chardev=qmp,mode=control
-chardev socket,id=console,fd=4 -serial chardev:console
-action shutdown=pause,panic=pause -S`

/** Splits the golden text at whitespace. A bar stands for a space inside an argument. */
function words(text: string): string[] {
  return text
    .trim()
    .split(/\s+/)
    .map((word) => word.replaceAll('|', ' '))
}

test('builds the command line of an active VM', () => {
  expect(buildQemuArguments(machine, 'run')).toEqual(words(GOLDEN))
})

test('the command line of a standby differs only by -incoming defer', () => {
  expect(buildQemuArguments(machine, 'wait')).toEqual([...words(GOLDEN), '-incoming', 'defer'])
})

test('adds validated CPU features to the CPU model, and enforces them', () => {
  const args = buildQemuArguments({ ...machine, cpuFeatures: ['ssse3', 'sse4.1'] }, 'run')
  expect(args[args.indexOf('-cpu') + 1]).toBe('qemu64-v1,ssse3=on,sse4.1=on,enforce')
  const others = { ...machine, cpuFeatures: ['avx=on,vendor'] }
  expect(() => buildQemuArguments(others, 'run')).toThrow(/^cpuFeatures must be letters/)
})

test('arm64 has no VGA to switch off and no check of CPU features', () => {
  const args = buildQemuArguments(
    { ...machine, architecture: 'aarch64', machineType: 'virt-7.2', cpuModel: 'cortex-a72' },
    'run',
  )
  expect(args).not.toContain('-vga')
  expect(args[args.indexOf('-cpu') + 1]).toBe('cortex-a72')
})

test('disables ACPI on request, so that hosts with smaller pages can resume the VM', () => {
  const args = buildQemuArguments({ ...machine, hasAcpi: false }, 'run')
  expect(args[args.indexOf('-machine') + 1]).toMatch(/^pc-q35-7.2,.*,acpi=off$/)
})

test('passes extra device arguments on in order', () => {
  const deviceArguments = ['-netdev', 'stream,id=n0', '-device', 'virtio-net-pci,netdev=n0']
  const args = buildQemuArguments({ ...machine, deviceArguments }, 'run')
  const at = args.indexOf('-netdev')
  expect(args.slice(at, at + 4)).toEqual(deviceArguments)
})

test('attaches the disk over a file descriptor, without caching in QEMU', () => {
  const args = buildQemuArguments({ ...machine, hasDisk: true, deviceArguments: ['-x'] }, 'run')
  const at = args.indexOf('-blockdev')
  expect(args.slice(at, at + 5)).toEqual([
    '-blockdev',
    'driver=nbd,node-name=disk,discard=unmap,cache.direct=on,server.type=fd,server.str=11',
    '-device',
    'virtio-blk-pci,drive=disk',
    '-x',
  ])
})

test('attaches the network card over a file descriptor, before other devices', () => {
  const networkCard = { mac: '52:54:00:12:34:56' }
  const args = buildQemuArguments({ ...machine, networkCard, deviceArguments: ['-x'] }, 'run')
  const at = args.indexOf('-netdev')
  expect(args.slice(at, at + 5)).toEqual([
    '-netdev',
    'stream,id=network,addr.type=fd,addr.str=10',
    '-device',
    'virtio-net-pci,netdev=network,mac=52:54:00:12:34:56,romfile=',
    '-x',
  ])
})

const BALLOON = 'virtio-balloon-pci,id=balloon,free-page-reporting='

test('version 2 gives the same offloads and short queue to each role, and only to virtio', () => {
  const mac = '52:54:00:12:34:56'
  const newer = { ...machine, deviceVersion: 2, networkCard: { mac }, hasDisk: true } as const
  for (const role of ['run', 'wait', 'try'] as const) {
    const args = buildQemuArguments(newer, role)
    expect(args).toContain('tap,id=network,fd=10')
    expect(args).toContain(
      `virtio-net-pci,netdev=network,mac=${mac},romfile=,csum=on,host_tso4=on,host_tso6=off,` +
        'host_ecn=off,gso=off,guest_csum=off,guest_tso4=off,guest_tso6=off,guest_ecn=off',
    )
    expect(args).toContain('virtio-blk-pci,drive=disk,num-queues=1,queue-size=32')
  }
  const others = { ...newer, networkCard: { mac, model: 'e1000' }, diskBus: 'sata' } as const
  const args = buildQemuArguments(others, 'run')
  expect(args.toSpliced(args.indexOf(`${BALLOON}on`) - 1, 2)).toEqual(
    buildQemuArguments({ ...others, deviceVersion: 1 }, 'run'),
  )
})

test.for([
  [{ qemuMajor: 9 }, 'on'],
  [{ qemuMajor: 10 }, 'on,ioeventfd=off'],
  [{ reportsFreePages: false }, 'off'],
] as const)('version 2 has a balloon as its last device, with %j', ([more, options]) => {
  const deviceArguments = ['-device', 'virtio-rng-pci']
  const args = buildQemuArguments(
    { ...machine, ...more, deviceArguments, deviceVersion: 2 },
    'wait',
  )
  expect(args[args.lastIndexOf('-device') + 1]).toBe(BALLOON + options)
})

test.each(['', '52:54:00:12:34', '53:54:00:12:34:56', '52:54:00:12:34:56,x=y'])(
  'rejects the MAC address %j',
  (mac) => {
    expect(() => buildQemuArguments({ ...machine, networkCard: { mac } }, 'run')).toThrow(
      /^mac must be like .*, got/,
    )
  },
)

test.each([MEMORY_BYTES_MIN, MEMORY_BYTES_MAX])('accepts %i bytes of memory', (memoryBytes) => {
  expect(buildQemuArguments({ ...machine, memoryBytes }, 'run')).toContain(
    `${memoryBytes / MEMORY_BYTES_STEP}M`,
  )
})

test.each([
  MEMORY_BYTES_MIN - MEMORY_BYTES_STEP,
  MEMORY_BYTES_MAX + MEMORY_BYTES_STEP,
  256 * MEMORY_BYTES_STEP + 4_096,
  256 * MEMORY_BYTES_STEP + 1,
  Number.NaN,
  0,
])('refuses %d bytes of memory', (memoryBytes) => {
  expect(() => buildQemuArguments({ ...machine, memoryBytes }, 'run')).toThrow(
    new RangeError(
      'memoryBytes must be a multiple of 1048576 from 67108864 to 1099511627776, ' +
        `got ${memoryBytes}`,
    ),
  )
})

test('accepts the maximum vCPU count, and rejects invalid counts', () => {
  expect(buildQemuArguments({ ...machine, vcpus: VCPUS_MAX }, 'run')).toContain('255')
  for (const vcpus of [0, VCPUS_MAX + 1, 1.5]) {
    expect(() => buildQemuArguments({ ...machine, vcpus }, 'run')).toThrow(/^vcpus must be/)
  }
})

test.each(['machineType', 'cpuModel'] as const)('%s cannot inject an option', (name) => {
  expect(() => buildQemuArguments({ ...machine, [name]: 'a,b=c' }, 'run')).toThrow(
    new RangeError(`${name} must be letters, digits, '.', '_' or '-', got "a,b=c"`),
  )
})

test('kernel arguments must be one line within the length limit', () => {
  const kernelArguments = 'x'.repeat(KERNEL_ARGUMENTS_BYTES_MAX)
  expect(buildQemuArguments({ ...machine, kernelArguments }, 'run')).toContain(kernelArguments)
  for (const bad of [`${kernelArguments}x`, 'a\nb', 'a\0b']) {
    expect(() => buildQemuArguments({ ...machine, kernelArguments: bad }, 'run')).toThrow(
      /^kernelArguments must be/,
    )
  }
})

test('the GIC version is given only where the hardware names one', () => {
  const machineOf = (more: object): string | undefined =>
    buildQemuArguments({ ...machine, ...more }, 'run').find((one) => one.includes('vmdesc'))
  expect(machineOf({})).not.toContain('gic')
  expect(machineOf({ gicVersion: 3 })).toMatch(/,gic-version=3$/)
  expect(() => machineOf({ gicVersion: '3,its=off' })).toThrow(/^gicVersion must be 2 or 3/)
})

test('only the disks of a guest that is checkpointed under KVM have no ioeventfds', () => {
  const hasNone = (more: Partial<QemuMachine>): boolean =>
    buildQemuArguments({ ...machine, ...more }, 'run').includes('virtio-blk-pci.ioeventfd=off')
  expect(hasNone({ accelerator: 'kvm' })).toBe(true)
  expect(hasNone({ accelerator: 'kvm', isMemoryPrivate: true })).toBe(false)
  expect(hasNone({ accelerator: 'kvm', diskExport: 'disk' })).toBe(false)
  expect(hasNone({ accelerator: 'tcg' })).toBe(false)
})

test('a second card has its own slot, and the socket after the local disks', () => {
  const second = { mac: '02:00:00:00:00:aa', vlan: 2 }
  const networkCard = { mac: '52:54:00:00:00:01', second }
  const localDisks = [{ path: '/system' }]
  const line = buildQemuArguments({ ...machine, networkCard, localDisks }, 'run').join(' ')
  expect(line).toContain(
    '-netdev stream,id=second,addr.type=fd,addr.str=14 ' +
      '-device virtio-net-pci,netdev=second,mac=02:00:00:00:00:aa,addr=0x10,romfile=',
  )
  const odd = { ...networkCard, second: { ...second, mac: '02:00:00:00:00:aa,id=x' } }
  expect(() => buildQemuArguments({ ...machine, networkCard: odd }, 'run')).toThrow(RangeError)
})
