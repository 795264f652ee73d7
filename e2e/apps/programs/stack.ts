/**
 * usage: stack.ts BUNDLE FOLDER STACK, as the first process of a PID and a network namespace
 *
 * Deploys a stack with default options. Its machine loses power while a person uses it.
 */
import assert from 'node:assert/strict'
import { DrillLan } from '@mycelium/drills/testing'
import { note } from '../../support/steps.ts'
import { deployStack, type StackName } from '../../../packages/node/bench/apps/stacks.ts'
import { useStack } from '../../../packages/node/bench/apps/use-stack.ts'

const SLACK = 10
const [bundle = '', folder = '', name] = process.argv.slice(2) as [string, string, StackName]
process.argv[1] = bundle

const lan = await DrillLan.form({ folder, signal: new AbortController().signal, note }, SLACK)
note(await deployStack(lan.nodes[0], name, folder))
const { runner } = await lan.waitProtected(name)
const survivor = lan.otherThan(runner)
note(await useStack(lan, name, () => runner.pullPlug()))
assert.equal((await survivor.command('vm.show', { name })).vm.node, survivor.id)
note(await survivor.type(['ps']))
process.exit(0)
