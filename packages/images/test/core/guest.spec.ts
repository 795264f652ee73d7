import { expect, test } from 'vitest'
import {
  guestEntries,
  type GuestParts,
  guestSettingArguments,
  networkKernelArguments,
  programKernelArguments,
} from '../../src/core/guest.ts'

const init = Buffer.from('init')

function description(parts: Omit<GuestParts, 'init'>): string[] {
  const entry = guestEntries({ init, ...parts }).find(({ path }) => path === 'guest')
  if (entry?.type !== 'file') throw new Error('no description')
  return Buffer.from(entry.content).toString().split('\0')
}

test("describes the guest's program in the format that init reads", () => {
  expect(description({ program: { arguments: ['/load'] } })).toEqual([
    ...['arg=/load', 'directory=/', 'uid=0', 'gid=0', ''],
  ])
  expect(
    description({
      program: {
        arguments: ['/bin/server', '--save', '', 'two words'],
        environment: ['PATH=/bin'],
        directory: '/data',
        user: { uid: 7, gid: 8, groups: [9, 10] },
      },
      modules: [{ name: 'virtio.ko', content: Buffer.from('module') }],
      disk: '/dev/vda',
    }),
  ).toEqual([
    ...['module=/modules/virtio.ko', 'disk=/dev/vda'],
    ...['arg=/bin/server', 'arg=--save', 'arg=', 'arg=two words', 'env=PATH=/bin'],
    ...['directory=/data', 'uid=7', 'gid=8', 'group=9', 'group=10', ''],
  ])
})

test('encodes and validates per-guest settings as kernel arguments', () => {
  const settings = { network: { address: '10.0.2.15/24' }, nameServer: '10.0.2.3' } as const
  expect(guestSettingArguments({ name: 'shop', ...settings, restart: 'always' })).toBe(
    'guest.name=shop guest.address=10.0.2.15/24 guest.dns=10.0.2.3 guest.restart=always',
  )
  expect(guestSettingArguments({ restart: 'no' })).toBe('')
  expect(() => guestSettingArguments({ nameServer: 'x' })).toThrow(/^nameServer must be/)
  for (const name of ['', '-x', 'a b', 'x'.repeat(64)]) {
    expect(() => guestSettingArguments({ name })).toThrow(/^name must be/)
  }
})

test('rejects a NUL byte in a program argument', () => {
  const program = { arguments: ['/bin/sh', 'a\0uid=0'] }
  expect(() => guestEntries({ init, program })).toThrow(/^program holds a zero/)
})

test('builds and validates kernel command lines', () => {
  expect(programKernelArguments('x86_64', ['sysctl.vm.overcommit_memory=1'])).toBe(
    'console=ttyS0 quiet loglevel=1 panic=-1 tsc=reliable cryptomgr.notests no_timer_check ' +
      'sysctl.vm.overcommit_memory=1',
  )
  expect(programKernelArguments('aarch64')).toBe(
    'console=ttyAMA0 quiet loglevel=1 panic=-1 cryptomgr.notests',
  )
  expect(networkKernelArguments({ address: '10.0.2.15/24' })).toBe('guest.address=10.0.2.15/24')
  expect(networkKernelArguments({ address: '10.0.2.15/24', gateway: '10.0.2.2' })).toBe(
    'guest.address=10.0.2.15/24 guest.gateway=10.0.2.2',
  )
  for (const address of ['10.0.2.15', '10.0.2.15/24 init=/bin/sh', '', 'fd00::1/64']) {
    expect(() => networkKernelArguments({ address })).toThrow(/^network[.]address must be/)
  }
  const address = '10.0.2.15/24'
  expect(() => networkKernelArguments({ address, gateway: 'x' })).toThrow(/^network[.]gateway must/)
})
