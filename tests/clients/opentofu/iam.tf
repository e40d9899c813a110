locals {
  tags = var.second ? { stage = "two" } : { stage = "one", gone = "later" }
  policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = var.second ? "s3:*" : "s3:GetObject", Resource = "*" }]
  })
}

resource "aws_iam_user" "app" {
  name          = "app"
  path          = var.second ? "/two/" : "/one/"
  tags          = local.tags
  force_destroy = true
}
resource "aws_iam_access_key" "app" {
  user   = aws_iam_user.app.name
  status = var.second ? "Active" : "Inactive"
}
resource "aws_iam_group" "app" { name = "app" }
resource "aws_iam_user_group_membership" "app" {
  user   = aws_iam_user.app.name
  groups = [aws_iam_group.app.name]
}

# Only an issuer's name: no token is sent, so no node connects to it.
resource "aws_iam_openid_connect_provider" "ci" {
  url             = "https://localhost/realms/ci"
  client_id_list  = var.second ? ["two", "both"] : ["one", "both"]
  thumbprint_list = [sha1(var.second ? "two" : "one")]
  tags            = local.tags
}
data "aws_iam_policy_document" "trust" {
  statement {
    actions = ["sts:AssumeRole"]
    principals {
      type        = "AWS"
      identifiers = [aws_iam_user.app.arn]
    }
  }
  statement {
    actions = ["sts:AssumeRoleWithWebIdentity"]
    principals {
      type        = "Federated"
      identifiers = [aws_iam_openid_connect_provider.ci.arn]
    }
    condition {
      test     = "StringEquals"
      variable = "localhost/realms/ci:sub"
      values   = [var.second ? "two" : "one"]
    }
  }
}
resource "aws_iam_role" "app" {
  name                 = "app"
  description          = var.second ? "two" : "one"
  max_session_duration = var.second ? 7200 : 3600
  assume_role_policy   = data.aws_iam_policy_document.trust.json
  tags                 = local.tags
}

resource "aws_iam_policy" "app" {
  name        = "app"
  path        = "/apps/"
  description = "of the application"
  policy      = local.policy
  tags        = local.tags
}
resource "aws_iam_user_policy_attachment" "app" {
  user       = aws_iam_user.app.name
  policy_arn = aws_iam_policy.app.arn
}
resource "aws_iam_group_policy_attachment" "app" {
  group      = aws_iam_group.app.name
  policy_arn = "arn:aws:iam:::policy/readonly"
}
resource "aws_iam_role_policy_attachment" "app" {
  role       = aws_iam_role.app.name
  policy_arn = aws_iam_policy.app.arn
}
resource "aws_iam_user_policy" "app" {
  user   = aws_iam_user.app.name
  policy = local.policy
}
resource "aws_iam_group_policy" "app" {
  group  = aws_iam_group.app.name
  policy = local.policy
}
resource "aws_iam_role_policy" "app" {
  count  = 3
  role   = aws_iam_role.app.name
  policy = local.policy
}

output "key" {
  value     = [aws_iam_access_key.app.id, aws_iam_access_key.app.secret]
  sensitive = true
}
