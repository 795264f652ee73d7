import { describe, expect, it } from 'vitest'
import { calledAs, typedForm } from '../../src/core/typed-form.ts'
import { createProgram } from '../../src/cli/program.ts'

describe('the invocation shown to the user', () => {
  const checkout = { npm_package_name: 'mycelium-workspace' }
  it.each([
    ['its name', {}, 'mycelium'],
    ['the script of the checkout', { ...checkout, npm_command: 'run' }, 'npm run mycelium --'],
    [
      'a script of the same name',
      { npm_command: 'run-script', npm_lifecycle_event: 'mycelium' },
      'npm run mycelium --',
    ],
    ['a script of others', { npm_command: 'run', npm_lifecycle_event: 'serve' }, 'npx mycelium'],
    ['npx', { ...checkout, npm_command: 'exec', npm_lifecycle_event: 'npx' }, 'npx mycelium'],
    [
      'npx with a package',
      { npm_command: 'exec', npm_lifecycle_event: 'npx', npm_config_package: 'file:/a b' },
      "npx --package 'file:/a b' mycelium",
    ],
  ])('is detected for %s', (_, environment, called) => {
    expect(calledAs(environment)).toBe(called)
  })
})

describe('commands in a text', () => {
  const program = createProgram({ stdout: process.stdout, stderr: process.stderr }, () => {
    return async () => {}
  })
  const typed = (text: string, dataDir?: string): string =>
    typedForm(text, program, { caller: 'npm run mycelium --', dataDir })

  it.each([
    ['To do: mycelium up', 'To do: npm run mycelium -- up'],
    ['mycelium --help lists them', 'npm run mycelium -- --help lists them'],
    ['mycelium vm stop a, then mycelium vm start a', /^npm .* vm stop a, then npm .* vm start a$/],
    ['“mycelium up”, or mycelium up', '“mycelium up”, or npm run mycelium -- up'],
    ['“cut short: mycelium up', '“cut short: mycelium up'],
    ['members of mycelium are here', 'members of mycelium are here'],
    ['/run/mycelium/mycelium.sock is up', '/run/mycelium/mycelium.sock is up'],
  ])('%j', (text, form) => {
    expect(typed(text)).toMatch(form)
  })

  it.each([
    ['sudo mycelium', 'run sudo mycelium status, then sudo mycelium up'],
    ['mycelium', 'run sudo mycelium status, then mycelium up'],
  ])('have sudo at most once for the caller %s', (caller, form) => {
    expect(typedForm('run sudo mycelium status, then mycelium up', program, { caller })).toBe(form)
  })

  it('get --data-dir where it is needed and supported', () => {
    expect(typed('mycelium up, or mycelium demo', 'my node')).toBe(
      "npm run mycelium -- --data-dir 'my node' up, or npm run mycelium -- demo",
    )
  })
})

it.each([
  ['/usr/local/bin/mycelium up', 'root', 'sudo mycelium'],
  ['/usr/local/bin/mycelium up', 'pi', 'mycelium'],
  ['/bin/bash', 'root', 'mycelium'],
])('under sudo %s as %s, the user types %s', (SUDO_COMMAND, USER, caller) => {
  expect(calledAs({ SUDO_COMMAND, USER })).toBe(caller)
})
