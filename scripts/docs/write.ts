/**
 * Writes the generated references to `docs/reference`, or to the directory in the first argument.
 * `npm run docs` runs it.
 */
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { BUILT_IN } from '../../packages/node/src/composition.ts'
import { createProgram } from '../../packages/node/src/cli/program.ts'
import { PEER_DECLARATIONS } from '../../packages/node/test/peer-declarations.ts'
import { root } from '../../test-support/system.ts'
import { commandsPage } from './commands-page.ts'
import { errorsPage } from './errors-page.ts'
import { type FindingsFile, findingsPage } from './findings-page.ts'
import { peerRequestsPage } from './peer-requests-page.ts'
import { settingsPage } from './settings-page.ts'

function sourceOf(pattern: string): string {
  const files = globSync(pattern, { cwd: root }).sort()
  return files.map((file) => readFileSync(join(root, file), 'utf8')).join('\n')
}

async function findingsFile(file: string): Promise<FindingsFile> {
  const exports = (await import(pathToFileURL(join(root, file)).href)) as FindingsFile['exports']
  return { source: sourceOf(file), exports }
}

const findingsFiles = globSync('{packages,components}/*/src/**/findings.ts', { cwd: root }).sort()
const [folder = join(root, 'docs/reference')] = process.argv.slice(2)
const pages = {
  'commands.md': commandsPage(createProgram(process, () => () => Promise.resolve())),
  'settings.md': settingsPage(BUILT_IN, sourceOf('{packages,components}/*/src/**/settings.ts')),
  'peer-requests.md': peerRequestsPage(PEER_DECLARATIONS),
  'errors.md': errorsPage(BUILT_IN, {
    classes: sourceOf('{packages,components}/*/src/**/*errors.ts'),
    constants: sourceOf('packages/component/src/constants.ts'),
  }),
  'findings.md': findingsPage(await Promise.all(findingsFiles.map(findingsFile))),
}
for (const [name, text] of Object.entries(pages)) writeFileSync(join(folder, name), text)
