/** The uses of the stacks that speak HTTP. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { Browser, PASSWORD, type Use } from './use.ts'

const EMAIL = 'owner@example.org'

/** Installs WordPress, logs in, and publishes posts. */
export function blog(address: string): Use {
  const browser = new Browser(`http://${address}`)
  const posts = '/?rest_route=/wp/v2/posts'
  return {
    check: () => browser.ask('GET', '/wp-admin/install.php'),
    setUp: async () => {
      await browser.submit('/wp-admin/install.php?step=2', {
        ...{ weblog_title: 'Home', user_name: 'owner', admin_email: EMAIL },
        ...{ admin_password: PASSWORD, admin_password2: PASSWORD, pw_weak: '1' },
      })
      await browser.submit('/wp-login.php', { log: 'owner', pwd: PASSWORD })
      const nonce = await browser.ask('GET', '/wp-admin/admin-ajax.php?action=rest-nonce')
      browser.headers['x-wp-nonce'] = nonce
    },
    add: (title) => browser.ask('POST', posts, { title, content: 'Hello.', status: 'publish' }),
    list: () => browser.ask('GET', `${posts}&per_page=100&_fields=title`),
  }
}

/** Signs up at Gitea, and commits files to a repository. */
export function git(address: string): Use {
  const browser = new Browser(`http://${address}:3000`)
  const repository = '/api/v1/repos/owner/notes'
  return {
    check: () => browser.ask('GET', '/user/sign_up'),
    setUp: async () => {
      const account = { user_name: 'owner', email: EMAIL, password: PASSWORD, retype: PASSWORD }
      await browser.submit('/user/sign_up', account)
      browser.logIn('owner')
      await browser.ask('POST', '/api/v1/user/repos', { name: 'notes', auto_init: true })
    },
    add: (note) => browser.ask('POST', `${repository}/contents/${note}`, { content: btoa(note) }),
    list: (notes) => browser.readAll(notes.map((note) => `${repository}/raw/${note}`)),
  }
}

/** Deploys a flow that passes each note through Mosquitto, and keeps it in Node-RED's memory. */
export function home(address: string): Use {
  const browser = new Browser(`http://${address}:1880`)
  const flows = JSON.parse(readFileSync(new URL('flows.json', import.meta.url), 'utf8')) as object
  return {
    check: () => browser.ask('GET', '/flows'),
    setUp: () => browser.ask('POST', '/flows', flows),
    add: (note) => browser.ask('POST', '/notes', { note }),
    list: () => browser.ask('GET', '/notes'),
  }
}

/** Queries Prometheus. It has no input, so a note lasts while it still has the sample of then. */
export function monitor(address: string): Use {
  const browser = new Browser(`http://${address}:9090`)
  const times = new Map<string, string>()
  const sampleAt = async (time = ''): Promise<string> => {
    const query = 'timestamp(node_boot_time_seconds)'
    const answer = await browser.submit('/api/v1/query', { query, time })
    return /"value":\[[\d.]+,"([\d.]+)"/.exec(answer)?.[1] ?? assert.fail(answer)
  }
  return {
    check: () => sampleAt(),
    add: async (note) => times.set(note, await sampleAt()),
    list: async () => {
      const kept: string[] = []
      for (const [note, time] of times) if ((await sampleAt(time)) === time) kept.push(note)
      return kept.join()
    },
  }
}

/** Fills a session of Tomcat's example application, which is only in the memory of its JVM. */
export function java(address: string): Use {
  const browser = new Browser(`http://${address}:8080`)
  const page = '/examples/servlets/servlet/SessionExample'
  return {
    check: () => browser.ask('GET', page),
    // Newer versions of the example keep only ten attributes, so one holds all notes.
    add: async (note) => {
      const [, before = ''] = /notes = (\w*)/.exec(await browser.ask('GET', page)) ?? []
      await browser.submit(page, { dataname: 'notes', datavalue: `${before}${note}` })
    },
    list: () => browser.ask('GET', page),
  }
}

/** Makes a calendar at Radicale, and adds events. */
export function calendar(address: string): Use {
  const browser = new Browser(`http://${address}:5232`)
  browser.logIn('owner')
  const eventOf = (note: string): string =>
    ['BEGIN:VCALENDAR', 'VERSION:2.0', 'BEGIN:VEVENT', `UID:${note}`, `SUMMARY:${note}`]
      .concat('DTSTART:20300101T120000Z', 'END:VEVENT', 'END:VCALENDAR', '')
      .join('\r\n')
  return {
    check: () => browser.ask('PROPFIND', '/owner/'),
    setUp: () => browser.ask('MKCALENDAR', '/owner/home/'),
    add: (note) => browser.ask('PUT', `/owner/home/${note}.ics`, eventOf(note)),
    list: () => browser.ask('GET', '/owner/home/'),
  }
}
