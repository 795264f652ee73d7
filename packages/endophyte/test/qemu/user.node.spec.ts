import { chownSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { qemuUser } from '../../src/qemu/user.ts'

const NOBODY = { uid: 65_534, gid: 65_534 }

function deviceOf(group: number): string {
  const directory = mkdtempSync(join(tmpdir(), 'qemu-user-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const device = join(directory, 'kvm')
  writeFileSync(device, '')
  chownSync(device, 0, group)
  return device
}

describe.skipIf(process.getuid?.() !== 0)("QEMU's user when started by root [needs root]", () => {
  it('keeps the group of the device under KVM, and only then', () => {
    expect(qemuUser('kvm', deviceOf(993))).toEqual({ ...NOBODY, group: 993 })
    expect(qemuUser('tcg', deviceOf(993))).toEqual(NOBODY)
  })

  it('never keeps the root group, and tolerates a missing device', () => {
    expect(qemuUser('kvm', deviceOf(0))).toEqual(NOBODY)
    expect(qemuUser('kvm', '/no/such/device')).toEqual(NOBODY)
  })
})
