/** The projects in `stacks/`, and how they are deployed. */
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import type { DrillNode } from '@mycelium/drills/testing'
import { type ImageName, prepareImage } from '@mycelium/test-support/app-images'

/** The images of each stack. */
export const STACKS = {
  blog: ['wordpress', 'mariadb'],
  git: ['gitea'],
  home: ['node-red', 'mosquitto'],
  monitor: ['prometheus'],
  java: ['tomcat'],
  calendar: ['radicale'],
  documents: ['mongodb'],
} as const satisfies Readonly<Record<string, readonly ImageName[]>>

export type StackName = keyof typeof STACKS

/** Returns the archives of a stack's images. The first call needs the Internet. */
export async function prepareStack(name: StackName): Promise<string[]> {
  const archives: string[] = []
  for (const image of STACKS[name]) archives.push(await prepareImage(image))
  return archives
}

/** Deploys a stack with default options from a copy in `folder`, and returns the output. */
export async function deployStack(at: DrillNode, name: StackName, folder: string): Promise<string> {
  const project = join(folder, name)
  cpSync(join(import.meta.dirname, 'stacks', name), project, { recursive: true })
  const archives = (await prepareStack(name)).flatMap((path) => ['--archive', path])
  return await at.type(['deploy', project, '--yes', ...archives])
}
