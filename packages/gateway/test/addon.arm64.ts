/**
 * Checks that the arm64 addon loads and that its errors reach JavaScript. It runs under user-mode
 * emulation, which lacks most system calls for interfaces, and uses node:test because vitest's
 * workers do not run there.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { loadAddon, type NativeTapInit } from '../src/addon.ts'

const INIT: NativeTapInit = { name: 'arm%d', mtu: 1_500, address: '', prefixLength: 0 }

test('refuses what is no interface', () => {
  const { openTap } = loadAddon()
  const open = (init: object): (() => void) => {
    return () => openTap({ ...INIT, ...init }, () => {})
  }
  assert.throws(open({ mtu: 67 }), RangeError)
  assert.throws(open({ mtu: '1500' }), RangeError)
  assert.throws(open({ name: 7 }), TypeError)
  assert.throws(() => openTap(INIT, undefined as never), TypeError)
})

test('opens an interface, or says which call was refused', () => {
  try {
    loadAddon()
      .openTap(INIT, () => {})
      .close()
  } catch (error) {
    const { code, syscall } = error as NodeJS.ErrnoException
    console.log(`# ${syscall}: ${code}`)
    assert.match(`${syscall} ${code}`, /^[A-Za-z]+ E[A-Z]+$/)
  }
})
