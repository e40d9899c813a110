// URLs that AWS's SDK for JavaScript presigns with its defaults, used by fetch; and aws4fetch, which signs the form
// that Amazon prescribes and sends what it was given. Run by signing_test.py, which says where in the environment.
import assert from 'node:assert/strict'
import {
  CreateBucketCommand, DeleteObjectCommand, GetObjectCommand, HeadObjectCommand, PutObjectCommand, S3Client,
} from '@aws-sdk/client-s3'
import { getSignedUrl } from '@aws-sdk/s3-request-presigner'
import { AwsClient } from 'aws4fetch'

const endpoint = process.env.AWS_ENDPOINT_URL
const region = process.env.AWS_DEFAULT_REGION
const client = new S3Client({ endpoint, region, forcePathStyle: true })
const where = { Bucket: 'javascript', Key: "a b+c(1)'.txt" }
await client.send(new CreateBucketCommand({ Bucket: where.Bucket }))

/** @type {(command: any, method: string, body?: string) => Promise<string>} */
const ask = async (command, method, body) => {
  const answer = await fetch(await getSignedUrl(client, command), { method, body })
  const text = await answer.text()
  assert.ok(answer.ok, `${method}: ${answer.status} ${text}`)
  return text
}
const upload = new PutObjectCommand({ ...where, Metadata: { who: 'me' } })
assert.match(await getSignedUrl(client, upload), /x-amz-checksum-crc32=/)
await ask(upload, 'PUT', 'by url')
assert.equal(await ask(new GetObjectCommand(where), 'GET'), 'by url')
assert.equal((await client.send(new HeadObjectCommand(where))).Metadata?.who, 'me')
await ask(new DeleteObjectCommand(where), 'DELETE')

const aws = new AwsClient({
  accessKeyId: process.env.AWS_ACCESS_KEY_ID ?? '',
  secretAccessKey: process.env.AWS_SECRET_ACCESS_KEY ?? '',
  service: 's3',
  region,
})
const bucket = `${endpoint}/${where.Bucket}`
for (const key of ["a(1)!'*;.txt", 'summer/caf\u00e9 @1$&,=:.txt']) {
  assert.equal((await aws.fetch(`${bucket}/${key}`, { method: 'PUT', body: key })).status, 200, key)
  assert.equal(await (await aws.fetch(`${bucket}/${key}`)).text(), key)
}
const listing = await aws.fetch(`${bucket}?list-type=2&prefix=summer/&delimiter=/`)
assert.match(await listing.text(), /<KeyCount>1<\/KeyCount>/)
console.log('done')
