import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { dataLines } from '../../../src/component/cli/data-lines.ts'
import { envLine } from '../../../src/core/model/variables.ts'
import { readProject } from '../../../src/index.ts'

it('a plan names empty volumes and bind mounts, and Compose reads printed passwords', async () => {
  const path = await mkdtemp(join(tmpdir(), 'mycelium-lines-'))
  onTestFinished(() => rm(path, { recursive: true }))
  const passwords = { A_PASSWORD: 'a+b/c=', B_PASSWORD: `$x \${y} 'q' "d" #c \\n\n\\$\\` }
  await writeFile(join(path, '.env'), Object.entries(passwords).map(envLine).join('\n'))
  await writeFile(
    join(path, 'compose.yaml'),
    `services:
  db:
    image: postgres
    environment: { A: "\${A_PASSWORD}", B: "\${B_PASSWORD}" }
    volumes: ["data:/data", "theirs:/theirs", "./uploads:/uploads", "./.env:/env:ro"]
volumes: { data: {}, theirs: { external: true, name: old_data } }`,
  )
  const { source } = await readProject({ path, name: 'shop' })
  expect(source.givenPasswords).toEqual(passwords)
  const bound: unknown = expect.stringMatching(/^bind mounts \.\/uploads: .* is not updated$/)
  expect(dataLines(source, true).slice(0, 3)).toEqual([
    'volumes     empty at first: shop_data, old_data',
    expect.stringContaining('--no-start'),
    bound,
  ])
  expect(dataLines(source, false)[0]).toEqual(bound)
}, 600_000)
