import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs'
import { utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { readNetworkCards } from '../../src/report/machine.ts'
import { GUEST_NAME, openRunFolder } from '../../src/report/run-folder.ts'

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'report-files-'))
})
afterEach(() => rmSync(folder, { recursive: true }))

it('lists the connected cards without their names, which may hold a MAC address', async () => {
  const files = {
    enx001122334455: { 'device/id': '', carrier: '1\n', speed: '2500\n', mtu: '9000\n' },
    wlan0: { 'device/id': '', 'phy80211/id': '', carrier: '1\n', speed: '-1\n', mtu: '1500\n' },
    unplugged: { 'device/id': '', carrier: '0\n' },
    bridge: { carrier: '1\n', speed: '10000\n' },
  }
  for (const [card, contents] of Object.entries(files)) {
    for (const [name, text] of Object.entries(contents)) {
      mkdirSync(dirname(join(folder, card, name)), { recursive: true })
      writeFileSync(join(folder, card, name), text)
    }
  }
  symlinkSync('../../bus/usb/drivers/r8152', join(folder, 'enx001122334455/device/driver'))
  expect(await readNetworkCards(folder)).toEqual([
    { driver: 'r8152', megabitsPerSecond: 2_500, mtu: 9_000, isWireless: false },
    { driver: null, megabitsPerSecond: null, mtu: 1_500, isWireless: true },
  ])
})

it('knows the guests of other live runs, but not of one that a power failure ended', async () => {
  await using own = await openRunFolder(folder)
  await using other = await openRunFolder(folder)
  expect(own.guestName).toMatch(GUEST_NAME)
  expect(new Set(await own.guestsInUse())).toEqual(new Set([own.guestName, other.guestName]))
  utimesSync(other.path, 0, 0)
  expect(await own.guestsInUse()).toEqual([own.guestName])
  expect(readdirSync(folder)).toEqual([basename(own.path)])
})

it('creates no data directory, and refuses one that it cannot write', async () => {
  await (await openRunFolder(join(folder, 'state/mycelium')))[Symbol.asyncDispose]()
  expect(readdirSync(folder)).toEqual([])
  writeFileSync(join(folder, 'file'), '')
  await expect(openRunFolder(join(folder, 'file'))).rejects.toThrow(/file cannot be written.*sudo/)
})
