/** Watches Debian's iPXE by VNC, on two daemons. The guest has no network card. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { inflateSync } from 'node:zlib'
import { prepareDebianPackage } from '@mycelium/images'
import { NOT_X86 } from '@mycelium/test-support/counting-system'
import { ONLY_LONG, shortOrLong } from '@mycelium/test-support/long-form'
import { useBundleAsProgram } from '@mycelium/test-support/own-program'
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { BUNDLE } from '../../packages/node/test/bundle.ts'
import { must, mycelium, Place } from '../../packages/node/test/commands-kit.ts'
import { Browser } from '../support/browser.ts'
import { send } from '../../packages/node/test/page/client.ts'
import { KEY, VncViewer } from './vnc-viewer.ts'

vi.setConfig({ testTimeout: 600_000, hookTimeout: 600_000 })
const PATIENCE = { timeout: 120_000, interval: 50 }
const OPTIONS = '--disk 16 --no-network --accelerator tcg --ttl 30000'
const CTRL_B = [KEY.ctrl, 'b'.charCodeAt(0)]

let place: Place
let iso: string
const daemons = new Map<string, AsyncDisposable>()
const argsOf = (line: string, node = 'a') => [...line.split(' '), '--data-dir', place.path(node)]
const run = (line: string, node = 'a') => must(...argsOf(line, node))
const shows = (viewer: VncViewer, words: string | RegExp) =>
  vi.waitFor(() => expect(viewer.text).toMatch(words), PATIENCE)
/** A VM moves only once its standby is in sync. */
const move = (line: string) => vi.waitFor(() => run(line), { ...PATIENCE, interval: 250 })

async function start(node: string): Promise<void> {
  await daemons.get(node)?.[Symbol.asyncDispose]()
  daemons.set(node, await place.start(node, { accessPort: 0, pagePort: 0 }))
}

/** Creates a VM, and serves its screen from a remote context. */
async function watch(name: string, options: string) {
  onTestFinished(async () => void (await mycelium(...argsOf(`vm stop ${name} --force`))))
  await run(`vm create ${name} ${OPTIONS} ${options}`)
  const args = [BUNDLE, '--context', 'ann', 'vm', 'screen', name]
  const command = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] })
  const exited = once(command, 'exit')
  onTestFinished(async () => void (command.kill('SIGINT') && (await exited)))
  const lines = createInterface(command.stdout)[Symbol.asyncIterator]()
  const next = async (part: RegExp) => part.exec(String((await lines.next()).value))?.[1] ?? ''
  const [port, password] = [Number(await next(/127.0.0.1:(\d+)/)), await next(/password: +(\w+)/)]
  const viewer = new VncViewer(port)
  await viewer.logIn(password)
  return { viewer, port, password, exited }
}

/** iPXE offers its shell for two seconds. If those are missed, this restarts the machine. */
async function openShell(viewer: VncViewer): Promise<void> {
  const restart = [KEY.ctrl, KEY.alt, KEY.del]
  const tryShell = async (): Promise<void> => {
    if (viewer.text.includes('No bootable device')) {
      // SeaBIOS gives up on a keyboard that sends anything while it is being set up.
      for (const key of restart) viewer.setKey(key, true)
      await shows(viewer, /^(?!.*No bootable).*ISOLINUX/s)
      for (const key of restart) viewer.setKey(key, false)
    }
    if (viewer.text.includes('iPXE>')) return
    if (viewer.text.includes('iPXE init')) viewer.press(...CTRL_B)
    expect.fail(viewer.text)
  }
  await vi.waitFor(tryShell, { ...PATIENCE, interval: 250 })
}

/** Types in steps, because the keyboard of a starved guest overflows. */
async function echo(viewer: VncViewer, word: string): Promise<void> {
  let typed = 'iPXE> '
  for (const part of `echo ${word}`.match(/.{1,4}/g) ?? []) {
    for (const key of Buffer.from(part)) viewer.press(key)
    await shows(viewer, new RegExp(`${(typed += part)}\\n*$`))
  }
  viewer.press(KEY.enter)
  await shows(viewer, new RegExp(`\\n${word}\\niPXE>\\n*$`))
}

describe.skipIf(NOT_X86)(`the screen of a VM${NOT_X86}`, () => {
  beforeAll(async () => {
    const restore = useBundleAsProgram()
    place = new Place()
    iso = join(await prepareDebianPackage('ipxe'), 'usr/lib/ipxe/ipxe.iso')
    await run('init --name garden')
    await start('a')
    await run(`join --token-file ${place.put('token', await run('token create'))}`, 'b')
    await start('b')
    await run(`image import ipxe ${iso} --boot bios`)
    await run('status --wait --timeout 120', 'b')
    const token = place.put('token', await run('person add ann --grant default=admin'))
    await must('login', '--name', 'ann', '--token-file', token)
    return async () => {
      await place[Symbol.asyncDispose]()
      restore()
    }
  })

  it('stays the same through a takeover, and takes keys again', async () => {
    const { viewer, port, exited } = await watch('box', '--image ipxe --memory 96')
    await expect(new VncViewer(port).logIn('mistaken')).rejects.toThrow('refused')
    await openShell(viewer)
    for (const way of shortOrLong(['failover'], ['failover', 'migrate', 'failover'])) {
      await vi.waitFor(async () => expect(await run('vm list')).toContain('1 of 1'), PATIENCE)
      await echo(viewer, 'before')
      // The viewer never releases this key, so the next host must.
      viewer.setKey(KEY.shift, true)
      viewer.press(KEY.enter)
      await shows(viewer, /iPXE>\niPXE>\n*$/)
      const before = viewer.text
      viewer.picture.pixels.fill(0)
      await move(`vm ${way} box`)
      await shows(viewer, before)
      await echo(viewer, way)
    }
    for (const node of shortOrLong([], ['a'])) {
      viewer.picture.pixels.fill(0)
      await start(node)
      await shows(viewer, 'failover')
      await echo(viewer, 'restarted')
    }
    await run(`vm screen box --screenshot ${place.path('box.png')}`)
    const rows = inflateSync(readFileSync(place.path('box.png')).subarray(41))
    const pixels = rows.filter((_, at) => at % (3 * 720 + 1) > 0)
    // The cursor blinks.
    const isEqual = () => Buffer.compare(pixels, viewer.picture.pixels) === 0
    await vi.waitUntil(isEqual, PATIENCE)
    expect(await run('audit show')).toContain('command:vm-screen')

    await run('vm stop box --force')
    await expect(run(`vm screen box --screenshot ${place.path('no')}`)).rejects.toThrow('stopped')
    expect(viewer.socket.destroyed).toBe(false)
    await run('vm delete box')
    expect(await exited).toEqual([2, null])
  })

  it.skipIf(ONLY_LONG)(`follows the boots of --survive disk${ONLY_LONG}`, async () => {
    const { viewer } = await watch('cold', '--image ipxe --memory 96 --survive disk')
    for (const lines of [['vm failover cold'], ['vm stop cold --force', 'vm start cold']]) {
      await openShell(viewer)
      await echo(viewer, 'before')
      for (const line of lines) await move(line)
      await vi.waitFor(() => expect(viewer.text).not.toContain('iPXE>'), PATIENCE)
    }
    await openShell(viewer)
  })

  it.skipIf(ONLY_LONG)(`shows UEFI, also to a stock viewer${ONLY_LONG}`, async () => {
    await run(`image import modern ${iso} --boot uefi`)
    const { viewer, port, password } = await watch('efi', '--image modern --memory 256')
    // UEFI has another font, but repeats its text on the serial console.
    const tryShell = async (): Promise<void> => {
      const printed = (await run('vm console efi')).split('iPXE initialising').at(-1) ?? ''
      viewer.press(...CTRL_B)
      if (printed.includes('No more network')) viewer.press(KEY.ctrl, KEY.alt, KEY.del)
      else if (printed.includes('Features')) viewer.press(KEY.enter)
      expect(printed).toContain('iPXE>')
    }
    await vi.waitFor(tryShell, { ...PATIENCE, interval: 300 })
    // gvnccapture reads the password from a terminal, and gets Hextile.
    const file = join(process.env['MYCELIUM_SCREENSHOTS'] ?? place.folder, 'stock.png')
    const line = `gvnccapture 127.0.0.1:${port - 5_900} "$FILE"`
    const env = { ...process.env, FILE: file }
    const stock = spawn('script', ['-qec', line, '/dev/null'], { env })
    stock.stdout.on('data', (said) => /Password/.test(said) && stock.stdin.write(`${password}\n`))
    expect(await once(stock, 'exit')).toEqual([0, null])
    expect([readFileSync(file).readUInt32BE(16), viewer.picture.width]).toEqual([1_280, 1_280])
    const before = Buffer.from(viewer.picture.pixels)
    viewer.picture.pixels.fill(1)
    await move('vm failover efi')
    await vi.waitUntil(() => before.equals(viewer.picture.pixels), PATIENCE)
  })

  it.skipIf(ONLY_LONG)(`is in the web page${ONLY_LONG}`, async () => {
    const { viewer } = await watch('web', '--image ipxe --memory 96')
    await openShell(viewer)
    const [url = ''] = /https:\/\/127[\d.:]+/.exec(await run('page on')) ?? []
    const [, code = ''] = /the code ([\w-]+)/.exec(await run('page invite ann')) ?? []
    const ca = await text(await send({ url }, '/ca.crt'))
    const browser = await Browser.start({ folder: place.folder, prefix: [], url, ca })
    const { page } = browser
    await browser.during(async () => {
      await page.goto(`${url}/#/VM/web`)
      await browser.press('I have a code, or forgot my password')
      await browser.fill({ Code: code, Name: 'ann', 'New password': 'correct horse' })
      await browser.press('Log in')
      await browser.press('Screen')
      await browser.see('Click the screen')
      await page.click('.vnc canvas')
      await page.keyboard.type('echo pa', { delay: 100 })
      await shows(viewer, 'iPXE> echo pa')
      const canvas = await page.$('.vnc canvas')
      await move('vm failover web')
      await canvas?.waitForElementState('hidden')
      await page.waitForSelector('.vnc canvas:focus')
      await page.keyboard.type('ge\n', { delay: 100 })
      await shows(viewer, '\npage\niPXE>')
      await page.keyboard.press('Shift+Escape')
      await page.waitForSelector('button:focus')
      await echo(viewer, 'lower')
      await browser.check('vm-screen')
      await browser.press('Send Ctrl-Alt-Del')
      await vi.waitFor(() => expect(viewer.text).not.toContain('iPXE>'), PATIENCE)
    })
  })
})
