/** Reads what docs/tutorials/first-deploy.md tells its reader to write and to type. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'

/** Matches a join code, in the page or in what `up` prints. */
export const JOIN_CODE = /\w{4}-\w{4}-\w{4}/

export interface TutorialPage {
  /** The five commands, each with its machine and its words after `sudo mycelium`. */
  readonly commands: { readonly host: string; readonly words: string }[]
  readonly composeFile: string
}

/** @param registry - the host and port from which the Compose file pulls its image */
export function readTutorialPage(registry: string): TutorialPage {
  const url = new URL('../../docs/tutorials/first-deploy.md', import.meta.url)
  const page = readFileSync(url, 'utf8')
  const commands = [...page.matchAll(/^(nuc-[12]) \$ sudo mycelium (.*)$/gm)]
  assert.equal(commands.length, 5)
  const [, compose = ''] = /^```yml\n(.*?)^```/ms.exec(page) ?? []
  return {
    commands: commands.map(([, host = '', words = '']) => ({ host, words })),
    composeFile: compose.replace('image: ', `$&${registry}/`),
  }
}
