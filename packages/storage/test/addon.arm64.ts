/**
 * Runs under user-mode emulation, which has no io_uring. It uses node:test, as vitest fails there.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { loadAddon } from '../src/native/addon.ts'

test('the addon of storage loads, and has a ring or says why not', () => {
  const chosen = loadAddon()
  if (typeof chosen === 'string') assert.match(chosen, /^io_uring is not available/)
})
