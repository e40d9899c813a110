// minio-js hears of changes while they happen: run by changes_test.py.
import assert from 'node:assert/strict'
import * as Minio from 'minio'

const endpoint = new URL(process.env.AWS_ENDPOINT_URL ?? '')
const client = new Minio.Client({
  endPoint: endpoint.hostname,
  port: Number(endpoint.port),
  useSSL: endpoint.protocol === 'https:',
  accessKey: process.env.AWS_ACCESS_KEY_ID,
  secretKey: process.env.AWS_SECRET_ACCESS_KEY,
  region: process.env.AWS_DEFAULT_REGION,
})
const bucket = 'listen-js'
await client.makeBucket(bucket)
const poller = client.listenBucketNotification(bucket, 'photos/', '.jpg', ['s3:ObjectCreated:*', 's3:ObjectRemoved:*'])
/** @type {string[][]} */
const heard = []
const both = new Promise((resolve, reject) => {
  poller.on('error', reject)
  poller.on('notification', (/** @type {any} */ record) => {
    heard.push([record.eventName, record.s3.bucket.name, record.s3.object.key])
    if (record.eventName.startsWith('s3:ObjectRemoved')) resolve(null)
  })
})
// The listener says nothing of when it has begun.
const name = 'photos/a cat ü.jpg'
while (heard.length === 0) {
  await client.putObject(bucket, name, 'x')
  await new Promise((resolve) => setTimeout(resolve, 200))
}
await client.putObject(bucket, 'photos/other.png', 'x')
await client.putObject(bucket, 'other.jpg', 'x')
await client.removeObject(bucket, name)
await both
poller.stop()
assert.deepEqual(heard[0], ['s3:ObjectCreated:Put', bucket, name])
assert.deepEqual(heard.at(-1), ['s3:ObjectRemoved:Delete', bucket, name])
assert.ok(heard.every(([, , key]) => key === name))
console.log('done')
process.exit(0)
