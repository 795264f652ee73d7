/** Drives Debian's Chromium on a machine of a test LAN, and checks what each screen shows. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { shellWord } from '@mycelium/component/core'
import { IS_LONG_FORM } from '@mycelium/test-support/long-form'
import axe from 'axe-core'
import { chromium, type Locator, type Page } from 'playwright-core'

const PATIENCE_MS = 300_000
const LOOKS = [
  { name: 'light', colorScheme: 'light', width: 1_280, height: 800 },
  { name: 'phone-dark', colorScheme: 'dark', width: 375, height: 740 },
] as const
/** If set, the directory that gets a picture of each screen. */
const SCREENSHOTS = process.env['MYCELIUM_SCREENSHOTS']

interface BrowserInit {
  readonly folder: string
  /** The wrapper that runs a program on the browser's machine. */
  readonly prefix: readonly string[]
  /** The page's URL by address. The browser resolves `names` to it, and no other name. */
  readonly url: string
  /** A name or a pattern. @default garden.local */
  readonly names?: string
  /** A CA that the browser trusts, as PEM. */
  readonly ca?: string
}

export class Browser {
  readonly page: Page
  /** Script errors, violations of the page's policy, and requests to other hosts. */
  readonly #faults: string[] = []
  #checkCount = 0

  private constructor(page: Page, url: string) {
    this.page = page
    page.setDefaultTimeout(PATIENCE_MS)
    page.on('pageerror', (error) => this.#faults.push(String(error.stack)))
    page.on(
      'console',
      (said) =>
        /Content Security Policy|Trusted/.test(said.text()) && this.#faults.push(said.text()),
    )
    page.on('request', (request) => {
      const { protocol, hostname } = new URL(request.url())
      const isOwn = [new URL(url).hostname, 'garden.local'].includes(hostname)
      if (protocol.startsWith('http') && !isOwn) this.#faults.push(request.url())
    })
  }

  static async start({
    folder,
    prefix,
    url,
    ca,
    names = 'garden.local',
  }: BrowserInit): Promise<Browser> {
    const home = mkdtempSync(join(folder, 'browser-'))
    const executablePath = join(home, 'chromium')
    const line = [...prefix, 'chromium'].map(shellWord).join(' ')
    writeFileSync(executablePath, `#!/bin/sh\nexec ${line} "$@"\n`, { mode: 0o755 })
    if (ca !== undefined) {
      const store = join(home, '.pki/nssdb')
      mkdirSync(store, { recursive: true })
      execFileSync('certutil', ['-d', `sql:${store}`, '-A', '-a', '-t', 'C,,', '-n', 'garden'], {
        input: ca,
      })
    }
    const context = await chromium.launchPersistentContext(join(home, 'profile'), {
      executablePath,
      artifactsDir: home,
      env: { PATH: process.env['PATH'], HOME: home },
      args: ['--disable-gpu', `--host-resolver-rules=MAP ${names} ${new URL(url).hostname}`],
      viewport: LOOKS[0],
      locale: 'en-GB',
      reducedMotion: 'reduce',
    })
    return new Browser(context.pages()[0] ?? assert.fail(), url)
  }

  /** The open dialog, or else the whole page. */
  get #scope(): Locator {
    return this.page.locator('dialog[open], body:not(:has(dialog[open]))')
  }

  /** Presses a button or follows a link, by keyboard. */
  async press(name: string): Promise<void> {
    const of = (role: 'button' | 'link') => this.#scope.getByRole(role, { name, exact: true })
    await of('button').or(of('link')).first().press('Enter')
  }

  async fill(fields: Readonly<Record<string, string>>): Promise<void> {
    for (const [label, text] of Object.entries(fields))
      await this.#scope.getByLabel(label, { exact: true }).fill(text)
  }

  /** Waits for a text, and fails at once if an error is shown instead. */
  async see(text: string | RegExp): Promise<void> {
    const wanted = this.#scope.getByText(text).filter({ visible: true })
    const other = this.page.locator('dialog [role=alert]').filter({ hasNotText: text })
    await wanted.or(other).first().waitFor()
    assert.deepEqual(await other.allInnerTexts(), [])
  }

  /** Opens the plan of an action, confirms it, and closes its result. */
  async act(label: string, plan: RegExp, result: RegExp, fields = {}): Promise<void> {
    await this.press(label)
    await this.page.locator('dialog[open]').waitFor()
    await this.see(plan)
    await this.fill(fields)
    if (IS_LONG_FORM) await this.check(label)
    await this.press(label)
    await this.see(result)
    await this.press('Close')
  }

  /**
   * Checks the screen for accessibility, and that it fits a desktop and a phone. The short form
   * checks accessibility in one of the two, in turns.
   */
  async check(screen: string): Promise<void> {
    const { page } = this
    console.log(`${Math.round(process.uptime())} s: ${screen}`)
    await page.getByText('Loading…').first().waitFor({ state: 'hidden' })
    if (await page.evaluate('!window.axe')) await page.evaluate(axe.source)
    const turn = LOOKS[this.#checkCount++ % LOOKS.length]
    for (const look of LOOKS.toReversed()) {
      await page.setViewportSize(look)
      await page.emulateMedia(look)
      assert(
        await page.evaluate('document.documentElement.scrollWidth <= innerWidth'),
        `${screen} is too wide`,
      )
      if (SCREENSHOTS)
        await page.screenshot({
          path: join(SCREENSHOTS, `${screen}-${look.name}.png`),
          fullPage: true,
        })
      if (look !== turn && !IS_LONG_FORM) continue
      const violations = await page.evaluate<axe.Result[]>(
        "axe.run({ resultTypes: ['violations'] }).then((all) => all.violations)",
      )
      const found = violations.map(
        ({ id, nodes: [node] }) => `${id}: ${node?.html} ${node?.failureSummary}`,
      )
      assert.deepEqual(found, [], `${screen}, ${look.name}: ${found.join('\n')}`)
    }
    assert.deepEqual(this.#faults, [])
  }

  /** Runs steps, and prints what the page shows if one fails. It then closes the browser. */
  async during<Result>(steps: () => Promise<Result>): Promise<Result> {
    try {
      return await steps()
    } catch (error) {
      console.log(this.#faults, (await this.page.innerText('body')).slice(-6_000))
      throw error
    } finally {
      await this.page.context().close()
    }
  }
}
