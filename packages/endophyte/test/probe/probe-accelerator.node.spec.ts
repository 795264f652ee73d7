import { chmod, chown, mkdtemp, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Duplex, PassThrough } from 'node:stream'
import { type GuestImage, prepareGuestImage } from '@mycelium/images'
import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { QemuStartError } from '../../src/errors.ts'
import {
  accessFix,
  explainFailure,
  probeAccelerator,
  probeUntil,
} from '../../src/probe/probe-accelerator.ts'
import { probeQemu, type QemuProbe } from '../../src/qemu/probe.ts'
import { createDirectSpawner, type QemuSpawner } from '../../src/qemu/spawner.ts'

let qemu: QemuProbe
let image: GuestImage
beforeAll(async () => {
  qemu = await probeQemu()
  image = await prepareGuestImage()
})

test('falls back to emulation without a KVM device, and gives the reason', async () => {
  expect(await probeAccelerator({ qemu, image, kvmDevice: '/dev/no-kvm' })).toEqual({
    accelerator: 'tcg',
    reason: '/dev/no-kvm does not exist: no hardware virtualisation here',
  })
})

test('suggests usermod or chown as the fix for an inaccessible KVM device', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-test-'))
  try {
    const device = join(folder, 'kvm')
    const groups = join(folder, 'group')
    await writeFile(device, '')
    await chmod(device, 0o660)
    const { gid } = await stat(device)
    await writeFile(groups, `one:x:1${gid}:\nvirtual:x:${gid}:somebody\n`)
    // Joining root's group would grant more than access to this device.
    const ofGroup = gid === 0 ? `sudo chown $USER ${device}` : 'sudo usermod -aG virtual $USER'
    expect(await accessFix(device, groups)).toMatch(ofGroup)
    if (gid === 0) {
      await chown(device, 0, 4_321)
      await writeFile(groups, 'virtual:x:4321:somebody\n')
      expect(await accessFix(device, groups)).toBe(
        'sudo usermod -aG virtual $USER, then log in again',
      )
    }
    await chmod(device, 0o600)
    expect(await accessFix(device, groups)).toBe(`sudo chown $USER ${device}`)
  } finally {
    await rm(folder, { recursive: true })
  }
})

test('a KVM device that may not be opened is the reason for emulation', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-test-'))
  try {
    const device = join(folder, 'kvm')
    // Root may open every ordinary file for writing, but not a read-only one of procfs.
    await symlink('/proc/sys/kernel/osrelease', device)
    expect(await probeAccelerator({ qemu, image, kvmDevice: device })).toEqual({
      accelerator: 'tcg',
      reason: `${device} may not be opened by this user`,
      fix: `sudo chown $USER ${device}`,
    })
  } finally {
    await rm(folder, { recursive: true })
  }
})

test('does not choose KVM if it fails to run a guest, though the device exists', async () => {
  // QEMU opens /dev/kvm itself. The invalid kernel makes it fail on every machine.
  const bad = { ...image, kernelPath: image.initrdPath }
  const probe = await probeAccelerator({ qemu, image: bad, kvmDevice: '/dev/null' })
  expect(probe.accelerator).toBe('tcg')
  expect(probe.reason).toMatch(/^\/dev\/null (exists but does not run a guest: |may not be)./)
})

test('reports the accelerator of this machine, with a reason', async () => {
  const probe = await probeAccelerator({ qemu, image })
  expect(['kvm', 'tcg']).toContain(probe.accelerator)
  expect(probe.reason).not.toBe('')
})

test('another architecture is always emulated', async () => {
  const architecture = qemu.architecture === 'aarch64' ? 'x86_64' : 'aarch64'
  expect(await probeAccelerator({ qemu: { ...qemu, architecture }, image })).toEqual({
    accelerator: 'tcg',
    reason: 'the guest has another architecture',
  })
})

test('suggests a group as the fix for a device that only root may open', () => {
  const output = 'qemu: -accel kvm: Could not access KVM kernel module: Permission denied\n'
  const { reason, fix } = explainFailure(
    new QemuStartError({ reason: 'ended', output }),
    '/dev/kvm',
  )
  expect(reason).toMatch(/^\/dev\/kvm may not be opened by QEMU/)
  expect(fix).toMatch(/chgrp kvm \/dev\/kvm && sudo chmod 660 \/dev\/kvm$/)
})

/**
 * A QEMU whose KVM is emulation, so that the probe succeeds on every machine. Each start writes its
 * user, its parent's name and its arguments to a file.
 */
async function qemuWithEmulatedKvm(): Promise<{
  qemu: QemuProbe
  lastStart: () => Promise<string>
}> {
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-test-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const [binary, record] = [join(folder, 'qemu'), join(folder, 'start')]
  const script = `#!/bin/bash
echo "$(id -u) $(tr '\\0' ' ' </proc/$PPID/cmdline | cut -d' ' -f1) $*" >${record}
exec ${qemu.binary} "\${@/#kvm/tcg}"
`
  await Promise.all([writeFile(binary, script), writeFile(record, '')])
  await Promise.all([chmod(folder, 0o755), chmod(binary, 0o755), chmod(record, 0o666)])
  return { qemu: { ...qemu, binary }, lastStart: () => readFile(record, 'utf8') }
}

/** A spawner that queries the CPU model `max`, because QEMU has no `host` model without KVM. */
const askingAboutMax: QemuSpawner = {
  spawn: async (...args) => {
    const child = await createDirectSpawner().spawn(...args)
    const sockets = child.sockets.map((socket) => {
      if (socket === undefined) return undefined
      const writable = new PassThrough()
      writable.on('data', (request) => socket.write(String(request).replace('"host"', '"max"')))
      // @ts-expect-error -- Node documents a pair of its own streams, but its types lack that.
      return Duplex.from({ readable: socket, writable })
    })
    return { ...child, sockets }
  },
}

test.runIf(process.arch === 'x64')(
  'the guest boots with the user, guard, machine type and CPU of a VM (on x86-64 only)',
  async () => {
    const { lastStart, ...init } = await qemuWithEmulatedKvm()
    const spawner = askingAboutMax
    // The probe's time limit is meant for KVM, and an emulated guest may need longer.
    const probe = await probeUntil(() => false, { ...init, image, spawner, kvmDevice: '/dev/null' })
    expect(probe).toMatchObject({ accelerator: 'kvm' })
    const uid = process.getuid?.() === 0 ? 65_534 : process.getuid?.()
    const start = await lastStart()
    expect(start).toMatch(new RegExp(`^${uid} mycelium-guard .* -machine pc-q35-7.2,`))
    const { maker, features = [] } = probe.processor ?? {}
    expect(features).toContain('avx2')
    const cpu = `Nehalem-v1,vendor=${maker},${features.join('=on,')}=on,enforce`
    expect(start).toContain(` -accel kvm -cpu ${cpu} `)
  },
)

test.runIf(process.arch === 'x64')(
  'a guest that is overdue is the reason for emulation (on x86-64 only)',
  async () => {
    const init = { ...(await qemuWithEmulatedKvm()), image, spawner: askingAboutMax }
    expect(await probeUntil(() => true, { ...init, kvmDevice: '/dev/null' })).toEqual({
      accelerator: 'tcg',
      reason: expect.stringMatching(/does not run a guest: it did not boot in \d+ s$/),
    })
  },
)
