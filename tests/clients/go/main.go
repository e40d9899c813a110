// AWS's SDK for Go 2 and MinIO's client against a node: what programs do with them every day.
package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/feature/s3/manager"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/smithy-go"
	"github.com/minio/minio-go/v7"
	miniocredentials "github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/encrypt"
)

const large = 12 << 20

func check(what string, err error) {
	if err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", what, err)
		os.Exit(1)
	}
}

func expect(what string, good bool) {
	if !good {
		check(what, errors.New("not as expected"))
	}
}

func random(size int) []byte {
	out := make([]byte, size)
	_, err := rand.Read(out)
	check("random bytes", err)
	return out
}

func codeOf(err error) string {
	var api smithy.APIError
	if errors.As(err, &api) {
		return api.ErrorCode()
	}
	return fmt.Sprint(err)
}

// The SDK of AWS: versions, conditions, tags, transfers in parts, presigned URLs.
func sdk(ctx context.Context, endpoint, key, secret string) {
	client := s3.New(s3.Options{
		BaseEndpoint: aws.String(endpoint), Region: "us-east-1", UsePathStyle: true,
		Credentials: credentials.NewStaticCredentialsProvider(key, secret, "")})
	bucket := aws.String("go-sdk")
	_, err := client.CreateBucket(ctx, &s3.CreateBucketInput{Bucket: bucket})
	check("CreateBucket", err)
	_, err = client.PutBucketVersioning(ctx, &s3.PutBucketVersioningInput{Bucket: bucket,
		VersioningConfiguration: &types.VersioningConfiguration{Status: types.BucketVersioningStatusEnabled}})
	check("PutBucketVersioning", err)
	name := aws.String("a key/ä+b")
	first, err := client.PutObject(ctx, &s3.PutObjectInput{Bucket: bucket, Key: name, Body: bytes.NewReader([]byte("one")),
		Metadata: map[string]string{"colour": "blue"}, Tagging: aws.String("a=1")})
	check("PutObject", err)
	_, err = client.PutObject(ctx, &s3.PutObjectInput{Bucket: bucket, Key: name, Body: bytes.NewReader([]byte("two")),
		IfNoneMatch: aws.String("*")})
	expect("a conditional PutObject is refused, not "+codeOf(err), codeOf(err) == "PreconditionFailed")
	_, err = client.PutObject(ctx, &s3.PutObjectInput{Bucket: bucket, Key: name, Body: bytes.NewReader([]byte("two")),
		IfMatch: first.ETag})
	check("PutObject with If-Match", err)
	old, err := client.GetObject(ctx, &s3.GetObjectInput{Bucket: bucket, Key: name, VersionId: first.VersionId})
	check("GetObject of a version", err)
	text, err := io.ReadAll(old.Body)
	check("reading", err)
	expect("the first version", string(text) == "one" && old.Metadata["colour"] == "blue")
	_, err = client.GetObject(ctx, &s3.GetObjectInput{Bucket: bucket, Key: aws.String("none")})
	expect("NoSuchKey, not "+codeOf(err), codeOf(err) == "NoSuchKey")

	body := random(large)
	_, err = manager.NewUploader(client).Upload(ctx, &s3.PutObjectInput{Bucket: bucket, Key: aws.String("large"), Body: bytes.NewReader(body)})
	check("Upload", err)
	got := manager.NewWriteAtBuffer(nil)
	_, err = manager.NewDownloader(client).Download(ctx, got, &s3.GetObjectInput{Bucket: bucket, Key: aws.String("large")})
	check("Download", err)
	expect("the large object", bytes.Equal(got.Bytes(), body))

	link, err := s3.NewPresignClient(client).PresignGetObject(ctx, &s3.GetObjectInput{Bucket: bucket, Key: name})
	check("PresignGetObject", err)
	answer, err := http.Get(link.URL)
	check("GET of a presigned URL", err)
	text, err = io.ReadAll(answer.Body)
	check("reading", err)
	expect("the latest version", answer.StatusCode == 200 && string(text) == "two")

	pages := s3.NewListObjectsV2Paginator(client, &s3.ListObjectsV2Input{Bucket: bucket, MaxKeys: aws.Int32(1)})
	names := []string{}
	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		check("ListObjectsV2", err)
		for _, object := range page.Contents {
			names = append(names, *object.Key)
		}
	}
	expect(fmt.Sprint("two names, not ", names), len(names) == 2)
}

// MinIO's client, also with temporary credentials.
func minioClient(ctx context.Context, endpoint, key, secret string) {
	where, err := url.Parse(endpoint)
	check("the endpoint", err)
	client, err := minio.New(where.Host, &minio.Options{Creds: miniocredentials.NewStaticV4(key, secret, ""), Secure: where.Scheme == "https"})
	check("minio.New", err)
	check("MakeBucket", client.MakeBucket(ctx, "go-minio", minio.MakeBucketOptions{ObjectLocking: true}))
	body := random(large)
	byKey, err := encrypt.NewSSEKMS("a-key", map[string]string{"for": "tests"})
	check("NewSSEKMS", err)
	for _, wish := range []encrypt.ServerSide{encrypt.NewSSE(), byKey} {
		_, err = client.PutObject(ctx, "go-minio", "encrypted", bytes.NewReader(body), large, minio.PutObjectOptions{PartSize: 5 << 20, ServerSideEncryption: wish})
		check("PutObject of encrypted parts", err)
		object, err := client.GetObject(ctx, "go-minio", "encrypted", minio.GetObjectOptions{})
		check("GetObject", err)
		got, err := io.ReadAll(object)
		expect("the encrypted object", err == nil && bytes.Equal(got, body))
	}
	_, err = client.PutObject(ctx, "go-minio", "large", bytes.NewReader(body), int64(len(body)), minio.PutObjectOptions{PartSize: 5 << 20,
		UserTags: map[string]string{"a": "1"}, Mode: minio.Governance, RetainUntilDate: time.Now().Add(time.Hour)})
	check("PutObject", err)
	object, err := client.GetObject(ctx, "go-minio", "large", minio.GetObjectOptions{})
	check("GetObject", err)
	got, err := io.ReadAll(object)
	check("reading", err)
	expect("the large object", bytes.Equal(got, body))
	stat, err := client.StatObject(ctx, "go-minio", "large", minio.StatObjectOptions{})
	check("StatObject", err)
	err = client.RemoveObject(ctx, "go-minio", "large", minio.RemoveObjectOptions{VersionID: stat.VersionID})
	expect("a locked version stays", minio.ToErrorResponse(err).Code == "AccessDenied")
	err = client.RemoveObject(ctx, "go-minio", "large", minio.RemoveObjectOptions{VersionID: stat.VersionID, GovernanceBypass: true})
	check("RemoveObject", err)

	temporary, err := miniocredentials.NewSTSAssumeRole(endpoint, miniocredentials.STSAssumeRoleOptions{AccessKey: key, SecretKey: secret,
		Policy: `{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:GetObject", "Resource": "*"}]}`})
	check("NewSTSAssumeRole", err)
	limited, err := minio.New(where.Host, &minio.Options{Creds: temporary, Secure: where.Scheme == "https"})
	check("minio.New", err)
	_, err = limited.PutObject(ctx, "go-minio", "small", bytes.NewReader(body[:10]), 10, minio.PutObjectOptions{})
	expect("a session may not write", minio.ToErrorResponse(err).Code == "AccessDenied")
	for entry := range client.ListObjects(ctx, "go-minio", minio.ListObjectsOptions{Recursive: true, WithVersions: true}) {
		check("ListObjects", entry.Err)
		check("RemoveObject", client.RemoveObject(ctx, "go-minio", entry.Key, minio.RemoveObjectOptions{VersionID: entry.VersionID}))
	}
	check("RemoveBucket", client.RemoveBucket(ctx, "go-minio"))
}

// A repository of backups as kopia keeps it: flat names, whole and partial reads, locks that its maintenance extends, and
// versions from before somebody deleted everything.
func backups(ctx context.Context, endpoint, key, secret string) {
	where, err := url.Parse(endpoint)
	check("the endpoint", err)
	client, err := minio.New(where.Host, &minio.Options{Creds: miniocredentials.NewStaticV4(key, secret, ""), Secure: where.Scheme == "https", Region: "us-east-1"})
	check("minio.New", err)
	const bucket = "go-backups"
	there, err := client.BucketExists(ctx, bucket)
	expect("no bucket yet", err == nil && !there)
	check("MakeBucket", client.MakeBucket(ctx, bucket, minio.MakeBucketOptions{ObjectLocking: true}))
	versioning, err := client.GetBucketVersioning(ctx, bucket)
	expect("a bucket with locks has versions", err == nil && versioning.Enabled())
	blobs := map[string][]byte{"repo/kopia.repository": random(500), "repo/p0123": random(large), "repo/q4567": random(70000), "repo/x_empty": {}}
	mode, day := minio.Compliance, 24*time.Hour
	until := time.Now().Add(day).UTC()
	for name, content := range blobs {
		_, err = client.PutObject(ctx, bucket, name, bytes.NewReader(content), int64(len(content)), minio.PutObjectOptions{
			ContentType: "application/x-kopia", SendContentMd5: len(content) < large, Mode: mode, RetainUntilDate: until})
		check("PutObject "+name, err)
	}
	read := func(name, version string, from, count int64) ([]byte, error) {
		options := minio.GetObjectOptions{VersionID: version}
		if count > 0 {
			check("SetRange", options.SetRange(from, from+count-1))
		}
		object, err := client.GetObject(ctx, bucket, name, options)
		check("GetObject", err)
		defer object.Close()
		return io.ReadAll(object)
	}
	for name, content := range blobs {
		got, err := read(name, "", 0, 0)
		expect("the blob "+name, err == nil && bytes.Equal(got, content))
	}
	got, err := read("repo/p0123", "", large-100, 50)
	expect("a range", err == nil && bytes.Equal(got, blobs["repo/p0123"][large-100:large-50]))
	_, err = read("repo/q4567", "", 70000, 10)
	expect("no such range", minio.ToErrorResponse(err).StatusCode == http.StatusRequestedRangeNotSatisfiable)
	_, err = read("repo/none", "", 0, 0)
	expect("no such blob", minio.ToErrorResponse(err).StatusCode == http.StatusNotFound)

	longer, shorter := until.Add(day), until.Add(-time.Hour)
	for entry := range client.ListObjects(ctx, bucket, minio.ListObjectsOptions{Prefix: "repo/"}) {
		check("ListObjects", entry.Err)
		check("PutObjectRetention", client.PutObjectRetention(ctx, bucket, entry.Key, minio.PutObjectRetentionOptions{Mode: &mode, RetainUntilDate: &longer}))
		err = client.PutObjectRetention(ctx, bucket, entry.Key, minio.PutObjectRetentionOptions{Mode: &mode, RetainUntilDate: &shorter, GovernanceBypass: true})
		expect("a lock is not shortened", minio.ToErrorResponse(err).Code == "AccessDenied")
		_, date, err := client.GetObjectRetention(ctx, bucket, entry.Key, "")
		expect("the longer lock", err == nil && date.Unix() == longer.Unix())
		check("RemoveObject", client.RemoveObject(ctx, bucket, entry.Key, minio.RemoveObjectOptions{}))
	}
	kept := 0
	for entry := range client.ListObjects(ctx, bucket, minio.ListObjectsOptions{Prefix: "repo/", Recursive: true, WithVersions: true}) {
		check("ListObjects", entry.Err)
		if entry.IsDeleteMarker {
			continue
		}
		kept++
		got, err := read(entry.Key, entry.VersionID, 0, 0)
		expect("the version of "+entry.Key, err == nil && bytes.Equal(got, blobs[entry.Key]))
		err = client.RemoveObject(ctx, bucket, entry.Key, minio.RemoveObjectOptions{VersionID: entry.VersionID, GovernanceBypass: true})
		expect("a locked version stays", minio.ToErrorResponse(err).Code == "AccessDenied")
	}
	expect("all blobs are kept", kept == len(blobs))
}

// snowballs has archives unpacked, plain and in S2, with texts that need S2's repeated offsets of every length.
func snowballs(ctx context.Context, endpoint, key, secret string) {
	where, err := url.Parse(endpoint)
	check("url.Parse", err)
	client, err := minio.New(where.Host, &minio.Options{Creds: miniocredentials.NewStaticV4(key, secret, ""), Secure: where.Scheme == "https"})
	check("minio.New", err)
	check("MakeBucket", client.MakeBucket(ctx, "go-snowball", minio.MakeBucketOptions{}))
	contents := [][]byte{{}, random(3 << 20)}
	for _, times := range []int{2, 9, 100, 5000, 300000} {
		contents = append(contents, bytes.Repeat(random(11), times))
	}
	upload := func(compress bool, prefix, version string) error {
		objects := make(chan minio.SnowballObject, len(contents))
		for i, content := range contents {
			objects <- minio.SnowballObject{Key: fmt.Sprint(prefix, i), Size: int64(len(content)), Content: bytes.NewReader(content),
				VersionID: version, Headers: http.Header{"Content-Type": {"a/b"}, "X-Amz-Meta-Number": {fmt.Sprint(i)}}}
		}
		close(objects)
		return client.PutObjectsSnowball(ctx, "go-snowball", minio.SnowballOptions{InMemory: true, Compress: compress}, objects)
	}
	for _, compress := range []bool{false, true} {
		prefix := fmt.Sprint(compress, "/größe-")
		check("PutObjectsSnowball", upload(compress, prefix, ""))
		for i, content := range contents {
			object, err := client.GetObject(ctx, "go-snowball", fmt.Sprint(prefix, i), minio.GetObjectOptions{})
			check("GetObject", err)
			got, err := io.ReadAll(object)
			check("ReadAll", err)
			stat, err := object.Stat()
			check("Stat", err)
			expect("an entry is an object", bytes.Equal(got, content) && stat.ContentType == "a/b" && stat.UserMetadata["Number"] == fmt.Sprint(i))
		}
	}
	expect("version ids are refused", minio.ToErrorResponse(upload(true, "versions/", "an-id")).Code == "NotImplemented")
}

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	endpoint, key, secret := os.Getenv("ENDPOINT"), os.Getenv("AWS_ACCESS_KEY_ID"), os.Getenv("AWS_SECRET_ACCESS_KEY")
	sdk(ctx, endpoint, key, secret)
	minioClient(ctx, endpoint, key, secret)
	backups(ctx, endpoint, key, secret)
	snowballs(ctx, endpoint, key, secret)
	fmt.Println("done")
}
