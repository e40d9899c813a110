resource "aws_s3_bucket" "both" {
  for_each      = toset(["source", "copies"])
  bucket        = each.key
  force_destroy = true
}

resource "aws_s3_bucket_versioning" "source" {
  bucket = aws_s3_bucket.both["source"].id
  versioning_configuration { status = "Enabled" }
}

resource "aws_s3_bucket_replication_configuration" "source" {
  bucket = aws_s3_bucket_versioning.source.bucket
  role   = "arn:aws:iam::123456789012:role/unused"
  rule {
    status = "Enabled"
    filter { prefix = var.second ? "docs/" : "logs/" }
    delete_marker_replication { status = "Enabled" }
    destination { bucket = aws_s3_bucket.both["copies"].arn }
  }
}
