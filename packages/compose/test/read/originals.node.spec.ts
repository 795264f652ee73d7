import { join } from 'node:path'
import { expect, it } from 'vitest'
import { folderWith, read } from './folder-kit.ts'

const COMPOSE = '# The shop.\nservices:\n  web:\n    image: "web:${TAG}"\n'

it('keeps a Compose file and its .env as they were written', async () => {
  const { source } = await read({ 'compose.yaml': COMPOSE, '.env': 'TAG=1\n' })
  expect(source.originals).toEqual([
    { path: 'compose.yaml', text: COMPOSE },
    { path: '.env', text: 'TAG=1\n' },
  ])
})

it('names the options and the variables with which the texts give the same project', async () => {
  const folder = folderWith({ 'shop.yaml': COMPOSE })
  const { source } = await read(join(folder, 'shop.yaml'), { environment: { TAG: '2', X: 'y' } })
  const kept = Object.fromEntries(source.originals!.map(({ path, text }) => [path, text]))
  expect(kept['README.txt']).toContain("--name shop -f 'shop.yaml' --env-file 'from-shell.env'")
  const copy = folderWith(kept)
  const again = await read(join(copy, 'shop.yaml'), { envFiles: [join(copy, 'from-shell.env')] })
  expect(again.source.model).toEqual(source.model)
})
