/**
 * Bundles the web page for browsers, and writes all its files into one module. The command bundles
 * that module, so a daemon serves the page of its own version even after an update.
 */
import { hash } from 'node:crypto'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { build } from 'rolldown'
import { root } from '../../test-support/system.ts'

const folder = join(root, 'components/page')
const STYLES = [
  'node_modules/uplot/dist/uPlot.min.css',
  'node_modules/@xterm/xterm/css/xterm.css',
  'web/styles/base.css',
  'web/styles/controls.css',
  'web/styles/content.css',
]

const read = (path: string): string => readFileSync(join(folder, path), 'utf8')

export async function bundlePage(): Promise<void> {
  const { output } = await build({
    cwd: folder,
    input: 'web/main.tsx',
    platform: 'browser',
    tsconfig: false,
    resolve: { conditionNames: ['@mycelium/source', 'browser', 'import', 'default'] },
    transform: { target: 'es2022', jsx: { runtime: 'automatic', importSource: 'preact' } },
    output: {
      // Only notices.ts reads these files, for the source maps.
      dir: 'build',
      cleanDir: true,
      entryFileNames: '[name]-[hash].js',
      minify: true,
      comments: false,
      sourcemap: 'hidden',
    },
  })
  const chunks = output.filter((file) => file.type === 'chunk')
  const files = new Map(chunks.map(({ fileName, code }) => [fileName, code]))
  let index = read('web/index.html').replace('main.js', output[0].fileName)
  const others = { 'icon.svg': read('web/icon.svg'), 'style.css': STYLES.map(read).join('\n') }
  for (const [name, content] of Object.entries(others)) {
    const hashed = name.replace('.', `-${hash('sha256', content).slice(0, 8)}.`)
    files.set(hashed, content)
    index = index.replace(name, hashed)
  }
  const assets = [...files.set('index.html', index)].map(
    ([name, content]) => [name, gzipSync(content, { level: 9 }).toString('base64')] as const,
  )
  mkdirSync(join(folder, 'dist'), { recursive: true })
  const module = `export const ASSETS = ${JSON.stringify(Object.fromEntries(assets))}\n`
  writeFileSync(join(folder, 'dist/assets.js'), module)
}
