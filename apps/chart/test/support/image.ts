/** Builds the manual's Dockerfile without a registry of images. Its base is a minimal Debian with this machine's Node.js. */
import {
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { CHECKOUT, DEPLOY, run, words } from './programs.ts'

const CACHE = join(CHECKOUT, 'node_modules/.cache/image')
const [DEBIAN, BUILD] = [join(CACHE, 'debian'), join(CACHE, 'build')]

export interface Image {
  /** The folder with the image's files. */
  readonly root: string
  readonly user: string
  readonly entrypoint: readonly string[]
  readonly env: Record<string, string>
}

async function buildah(line: string, ...paths: readonly string[]) {
  const storage = ['--storage-driver=vfs', `--root=${BUILD}/storage`, `--runroot=${BUILD}/run`]
  return (await run(['buildah', ...storage, ...words(line), ...paths])).trim()
}

/** With REUSE_IMAGE=1, returns the last image that was built. */
export async function buildImage(): Promise<Image> {
  const [record, context] = [join(BUILD, 'image.json'), join(BUILD, 'context')]
  if (process.env['REUSE_IMAGE'] && existsSync(record))
    return JSON.parse(readFileSync(record, 'utf8'))
  rmSync(BUILD, { recursive: true, force: true })
  mkdirSync(context, { recursive: true })
  await buildBase()
  await run([process.execPath, join(CHECKOUT, 'tooling/publish/pack/tarballs.mjs'), context])
  const flags = '--isolation=chroot --pull-never --build-arg=BASE=localhost/base --tag=holdfast'
  await buildah(`build ${flags} --file`, join(DEPLOY, 'Dockerfile'), context)
  const { config } = JSON.parse(await buildah('inspect --type=image localhost/holdfast')).OCIv1
  const image = {
    root: await buildah('mount', await buildah('from --pull-never localhost/holdfast')),
    user: config.User,
    entrypoint: config.Entrypoint,
    env: Object.fromEntries(config.Env.map((pair: string) => pair.split(/=(.*)/))),
  }
  writeFileSync(record, JSON.stringify(image))
  return image
}

async function buildBase(): Promise<void> {
  if (!existsSync(DEBIAN)) {
    await run([
      'debootstrap',
      '--variant=minbase',
      '--include=libatomic1',
      'bookworm',
      join(BUILD, 'debian'),
    ])
    await run(['mv', join(BUILD, 'debian'), DEBIAN])
  }
  const container = await buildah('from scratch')
  const root = await buildah('mount', container)
  await run(['cp', '-a', `${DEBIAN}/.`, root])
  for (const unused of ['var/cache', 'var/lib/apt', 'usr/share'])
    rmSync(join(root, unused), { recursive: true })
  const copy = (from: string, to: string) =>
    cpSync(realpathSync(from), join(root, to), { recursive: true })
  copy(process.execPath, 'usr/local/bin/node')
  const linked = await run(['ldd', process.execPath])
  for (const [, name, path] of linked.matchAll(/(\S+) => (?!\/lib)(\S+)/g))
    copy(path, `usr/local/lib/${name}`)
  const npm = realpathSync((await run('which npm')).trim())
  copy(dirname(dirname(npm)), 'usr/local/lib/node_modules/npm')
  symlinkSync('../lib/node_modules/npm/bin/npm-cli.js', join(root, 'usr/local/bin/npm'))
  copy(process.env['NODE_EXTRA_CA_CERTS'] ?? '/etc/ssl/certs/ca-certificates.crt', 'etc/npm-ca.pem')
  const source = (await run('npm config get registry')).trim()
  writeFileSync(join(root, 'root/.npmrc'), `cafile=/etc/npm-ca.pem\nregistry=${source}\n`)
  await buildah('config --env=PATH=/usr/local/bin:/usr/sbin:/usr/bin', container)
  await buildah(`commit --rm ${container} base`)
}
