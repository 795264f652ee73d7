/**
 * Uses the web page of a network as its owner would. The network has two machines, a witness and
 * the project `photos`. The long form also runs more actions, and deploys a second project.
 */
import assert from 'node:assert/strict'
import type { createWire } from '@mycelium/drills/testing'
import { IS_LONG_FORM } from '@mycelium/test-support/long-form'
import { Browser } from '../support/browser.ts'

type Machine = Awaited<ReturnType<typeof createWire>>['places'][number]

interface TourInit {
  readonly folder: string
  readonly laptop: Machine
  readonly machines: Readonly<Record<string, Machine>>
  /** The address and the code that `up` has printed. */
  readonly url: string
  readonly code: string
  /** A registry without TLS that has `busybox`. */
  readonly registry: string
  /** Returns what `photos` serves. */
  readonly fetchProject: () => Promise<string>
}

const FIRST_SCREEN_BYTES_MAX = 150_000
const PASSWORD = 'correct horse'
const WELL = 'All is well. Any one machine may fail.'
const MARKUP = '<img src=x onerror=alert(1)><h6>'
const LONG = 'x'.repeat(10_000)

const composeOf = ({ registry }: TourInit): string => `services:
  web:
    image: ${registry}/busybox
    command: [sh, -c, 'echo "$$TEXT"; echo pasted > /index.html; exec httpd -f -h /']
    environment: [TEXT]
    stop_signal: SIGKILL
    ports: ['8080:80']
`

export async function tourPage(init: TourInit): Promise<void> {
  const start = { ...init, prefix: init.laptop.prefix }
  const browser = await Browser.start(start)
  const ca = await browser.during(async () => {
    await visitFirst(browser, init)
    await pasteFile(browser, init)
    await openService(browser)
    await openMachines(browser)
    if (IS_LONG_FORM) await runActions(browser, init)
    await cutPower(browser, init)
    return await browser.page.evaluate<string>("fetch('/ca.crt').then((one) => one.text())")
  })
  const trusting = await Browser.start({ ...start, ca })
  await trusting.during(() => usePasskey(trusting, init))
}

/** The person accepts the certificate by hand, so the browser will refuse any other. */
async function visitFirst(browser: Browser, { url, code }: TourInit): Promise<void> {
  const { page } = browser
  await assert.rejects(page.goto(url.replace('https', 'http')), /ERR_CERT_AUTHORITY_INVALID/)
  await page.click('#details-button')
  await page.click('#proceed-link')
  await browser.fill({ Code: '0000-0000-0000', Name: 'Ann ', 'New password': PASSWORD })
  await browser.press('Log in')
  await browser.see('The code is wrong')
  await browser.check('first-visit')
  await browser.fill({ Code: code.toLowerCase() })
  await browser.press('Log in')
  await browser.see(WELL)
  await browser.see(':8080')
  const bytes = await page.evaluate<number>(`performance.getEntries()
    .filter((one) => one.initiatorType !== 'fetch')
    .reduce((sum, one) => sum + (one.encodedBodySize ?? 0), 0)`)
  console.log(`the first screen has ${bytes} bytes`)
  assert(bytes > 10_000 && bytes <= FIRST_SCREEN_BYTES_MAX)
  await browser.check('overview')
}

async function pasteFile(browser: Browser, init: TourInit): Promise<void> {
  await browser.press('Deploy')
  await browser.fill({
    'Project name': 'photos',
    'Compose file': `services:\n  web:\n    image: a\n    "${MARKUP}": 1`,
  })
  await browser.press('Show the plan')
  await browser.see(MARKUP)
  await browser.press('Close')
  await browser.page.locator('summary').press('Enter')
  await browser.fill({
    'Compose file': composeOf(init),
    'Variables, as in .env (optional)': `TEXT='${MARKUP}\u202e\u200f${LONG}'`,
    'Registry without TLS': init.registry,
  })
  await browser.check('deploy')
  await browser.press('Show the plan')
  await browser.see('This changes the existing project photos')
  await browser.check('plan')
  await confirmDeploy(browser)
  assert.match(await init.fetchProject(), /pasted/)
}

async function confirmDeploy(browser: Browser): Promise<void> {
  await browser.press('Deploy')
  await browser.page.getByLabel('Result').or(browser.page.getByRole('alert')).waitFor()
  await browser.see(/http:.*:8080/)
  if (IS_LONG_FORM) await browser.check('deployed')
  await browser.press('Close')
}

async function openService(browser: Browser): Promise<void> {
  const { page } = browser
  await browser.see('/busybox')
  await page.locator('dl > div', { hasText: /^Disk\d+% of/ }).waitFor()
  await page.locator('dl > div', { hasText: /^Memory\d+% of/ }).waitFor()
  await page.locator('figcaption', { hasText: /^Traffic to standbys [1-9]/ }).waitFor()
  await browser.check('service')
  await browser.press('Compose file')
  await browser.see('stop_signal: SIGKILL')
  await page.locator('summary', { hasText: '.env' }).press('Enter')
  await browser.see(`TEXT='${MARKUP}`)
  assert.equal(await page.locator('img, h6').count(), 0)
  await browser.check('compose-file')
  await browser.press('Deploy log')
  await browser.see('It ended at')
  await browser.check('deploy-log')
  await browser.press('Logs')
  await browser.see(`web | ${MARKUP}\\u202e\\u200f${LONG}`)
  assert.equal(await page.locator('img, h6').count(), 0)
  await browser.check('logs')
  await browser.press('Console')
  await browser.press('Open a shell')
  await browser.see('/ #')
  await page.keyboard.type('echo "<h6>$((6 * 7))"\n')
  await browser.see('<h6>42')
  await browser.check('console')
  await page.keyboard.type('exit 3\n')
  await browser.see('ended with the code 3')
  await browser.press('Backups')
  await browser.see('Roll back')
  await browser.check('backups')
}

async function openMachines(browser: Browser): Promise<void> {
  await browser.press('Overview')
  await browser.act('Add a machine', /You get a code/, /mycelium join \w{4}-/)
  await browser.press('nuc-2')
  await browser.see(/% now, \d+% at most/)
  await browser.check('machine')
  await browser.press('Map')
  await browser.see('nuc-1 and nuc-2')
  await browser.see('nuc-1 and the witness')
  await browser.see('standby: photos')
  await browser.check('map')
  await browser.press('History')
  await browser.see('took over photos')
  await browser.check('history')
}

async function runActions(browser: Browser, init: TourInit): Promise<void> {
  const openProtected = async (): Promise<void> => {
    await browser.press('Overview')
    await browser.see(WELL)
    await browser.press('photos')
    await browser.page.locator('dl > div', { hasText: /Standbys in sync.*nuc/ }).waitFor()
  }
  await openProtected()
  await browser.act('Move', /keeps its memory/, /photos now runs on nuc-/)
  await openProtected()
  await browser.act('Run a drill', /is killed/, /The drill passed/)
  await openProtected()
  // A dialog that is closed while its action runs comes back with the result.
  await browser.press('Restart')
  await browser.see('connections end')
  await browser.press('Restart')
  await browser.press('Close')
  await browser.see('photos is running')
  await browser.press('Close')
  await browser.press('Backups')
  await browser.act('Roll back', /snapshot was taken/, /photos is rolled back\./)
  assert.match(await init.fetchProject(), /Welcome to nginx/)
  await openProtected()

  await browser.press('Overview')
  await browser.press('Deploy')
  await browser.page.locator('summary').press('Enter')
  await browser.fill({
    'Project name': 'wiki',
    'Compose file': composeOf(init),
    'Registry without TLS': init.registry,
    Standbys: '0',
    CPUs: '1',
  })
  await browser.press('Show the plan')
  await confirmDeploy(browser)
  await browser.press('Overview')
  await browser.see(/Without it, .*wiki/)
  await browser.check('at-risk')
  await browser.press('wiki')
  await browser.act('Add a standby', /reserves/, /It is protected once/)
  await browser.see(WELL)
  await browser.press('Overview')
  await browser.check('two-projects')
  await browser.press('wiki')
  await browser.act('Remove', /deletes its volumes/, /wiki is removed/, {
    'Type wiki to confirm': 'wiki',
  })

  await browser.press(await holderOf(browser))
  await browser.act('Drain', /Its work moves/, /The drain has begun|outcome is not known/)
  await browser.see('You may switch it off now.')
  await browser.check('drained')
  await browser.act('Resume', /takes work again/, /returning to service/)
}

/** Returns the name of the machine that serves the page, once all is well. */
async function holderOf(browser: Browser): Promise<string> {
  await browser.press('Overview')
  await browser.see(WELL)
  return (await browser.page.getByText('checked this at').innerText()).split(' ')[0] ?? ''
}

/** Cuts the power of the machine that serves the page, and records every verdict from then on. */
async function cutPower(browser: Browser, init: TourInit): Promise<void> {
  const { page } = browser
  const name = await holderOf(browser)
  const machine = init.machines[name] ?? assert.fail(name)
  machine.signalAll?.('SIGSTOP')
  await page.evaluate(`const [cutAt, shown] = [Date.now(), document.getElementById('verdict')]
    window.verdicts = []
    new MutationObserver(() => verdicts.push(Date.now() - cutAt + ' ms: ' + shown.textContent))
      .observe(shown, { subtree: true, characterData: true, childList: true })`)
  await machine.setConnected?.(false)
  machine.signalAll?.('SIGKILL')
  await browser.see(new RegExp(`^${name} is unreachable.* No further machine may fail`))
  await browser.see(/The project photos lacks protection/)
  await browser.check('power-loss')
  // A reload or a new login would have lost this list.
  const verdicts = await page.evaluate<string[]>('verdicts')
  console.log(`after ${name} lost power:\n${verdicts.join('\n')}`)
  // The first change may still come from a response that was on its way.
  for (const verdict of verdicts.slice(1)) assert.doesNotMatch(verdict, /All is well|Any one/)
  await browser.press('History')
  await browser.see(`${name} became unreachable.`)
  assert.match(await init.fetchProject(), /pasted|nginx/)
}

/** This browser trusts the network's CA, and gets no warning by address or by name. */
async function usePasskey(browser: Browser, { url }: TourInit): Promise<void> {
  const { page } = browser
  await page.goto(url)
  await page.goto('https://garden.local/#/account')
  const devTools = await page.context().newCDPSession(page)
  await devTools.send('WebAuthn.enable')
  await devTools.send('WebAuthn.addVirtualAuthenticator', {
    options: {
      protocol: 'ctap2',
      transport: 'internal',
      hasResidentKey: true,
      hasUserVerification: true,
      isUserVerified: true,
    },
  })
  await browser.fill({ Name: 'ann', Password: PASSWORD })
  await browser.press('Log in')
  await browser.act('Add a passkey', /Current password/, /saved/, { 'Current password': PASSWORD })
  await browser.see('Remove the passkey')
  await browser.check('account')
  await browser.press('Log out')
  await browser.see('Use a passkey')
  await browser.check('login')
  await browser.press('Use a passkey')
  await browser.see('Your roles are default=admin, network=admin')
}
