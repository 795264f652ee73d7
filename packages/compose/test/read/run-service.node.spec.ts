import { Command } from 'commander'
import { expect, it } from 'vitest'
import { addRun } from '../../src/component/cli/run/command.ts'
import { composeFileOf, type RunOptions } from '../../src/component/cli/run/service.ts'
import { readProject } from '../../src/read/read-project.ts'

const LINE = `run -dit -p 80:80 -v files:/a --mount src=more,dst=/b,ro --restart on-failure:3 -u 1:1
  -w /w --entrypoint= --health-cmd true --health-interval 5s --health-timeout 1s --health-retries 2
  --health-start-period 1m -l a=$b --hostname h --net bridge --add-host a:10.0.0.1 --dns 10.0.0.1
  --expose 81 --cap-add A --cap-add A --cap-drop ALL --security-opt seccomp=unconfined --init
  --sysctl a=1 --group-add 5 --tmpfs /t:size=1m --shm-size 1g --device /dev/fuse --pull always
  --stop-signal INT --privileged --read-only --ulimit nofile=1:2 -m 1.5g --cpus .5 web`

it("Compose understands the file that run writes for Docker's options", async () => {
  const program = new Command().exitOverride()
  addRun(program, () => () => Promise.resolve())
  await program.parseAsync(LINE.split(/\s+/), { from: 'user' })
  const options = program.commands[0]?.opts<RunOptions>() ?? {}
  const container = { name: 'web', image: 'web', command: ['$A b'], environment: { A: '${B} 🍄' } }
  const inline = { text: composeFileOf(container, options), file: '' }
  const { source } = await readProject({ path: import.meta.dirname, inline })
  expect(source.model.services['web']).toMatchObject({
    command: ['$$A b'],
    environment: { A: '$${B} 🍄' },
    entrypoint: [],
    labels: { a: '$$b' },
    healthcheck: { test: ['CMD-SHELL', 'true'], interval: '5s', retries: 2 },
    volumes: [{ source: 'files' }, { source: 'more', target: '/b', read_only: true }],
    ulimits: { nofile: { soft: 1, hard: 2 } },
    mem_limit: `${1.5 * 2 ** 30}`,
    cpus: 0.5,
    tty: true,
  })
}, 600_000)
