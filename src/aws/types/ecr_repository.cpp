// aws_ecr_repository
#include "aws/provider/table.h"
#include "aws/types/s3/s3.h"

namespace terrace::aws::types::aws_ecr_repository {

namespace {

constexpr const char* kTable = R"(
  arn string c api=repositoryArn
  force_delete bool o api=-
  id string oc api=-
  image_tag_mutability string o default="MUTABLE" api=imageTagMutability one_of=MUTABLE|IMMUTABLE|MUTABLE_WITH_EXCLUSION|IMMUTABLE_WITH_EXCLUSION
  name string r new api=repositoryName
  region string oc new api=-
  registry_id string c api=registryId
  repository_url string c api=repositoryUri
  include tags
  block encryption_configuration list new computed api=encryptionConfiguration {
    encryption_type string o default="AES256" api=encryptionType one_of=AES256|KMS|KMS_DSSE
    kms_key string oc api=kmsKey zero
  }
  block image_scanning_configuration list max=1 computed api=imageScanningConfiguration {
    scan_on_push bool r api=scanOnPush
  }
  block image_tag_mutability_exclusion_filter list max=5 api=imageTagMutabilityExclusionFilters {
    filter string r api=filter is=tag_filter length=1..128
    filter_type string r api=filterType one_of=WILDCARD
  }
  timeouts delete=20m
)";

const Kind kRepositories{"ecr", "DescribeRepositories", "", "repositoryNames", "repositories", "repositoryName", 100};
constexpr TagCalls kTags{"ecr", "TagResource", "UntagResource", "tags", "tagKeys"};

Task<bool> create(Context& c) {
  Json params = to_api(c.rows, c.planned, input_shape(c, "ecr", "CreateRepository"));
  Json tags = tag_list(c.planned["tags_all"]);
  if (!tags.empty()) params["tags"] = std::move(tags);
  ApiResult made = co_await c.call("ecr", "CreateRepository", std::move(params));
  if (!made) co_return c.fail(made.error(), "creating");
  c.state["id"] = c.planned["name"];
  co_return true;
}

Task<bool> read(Context& c) {
  Result<Json, ApiError> found = co_await c.describe(kRepositories, c.text("id"));
  if (!found) co_return c.fail(found.error(), "reading");
  if (found->is_null()) {
    c.state = nullptr;
    co_return true;
  }
  c.state = from_api(c.rows, *found, c.state, Blocks::kAll);
  Json params = one_member("resourceArn", c.state["arn"]);
  ApiResult tags = co_await c.backend.batches().share("ecr", "ListTagsForResource", params, c.region);
  if (!tags) co_return c.fail(tags.error(), "reading tags of");
  c.state["tags_all"] = tag_map(tags->value("tags", Json::array()));
  co_return true;
}

// What of the plan the operation takes, with the repository's name.
Task<bool> put(Context& c, const char* operation) {
  Json params = to_api(c.rows, c.planned, input_shape(c, "ecr", operation));
  ApiResult done = co_await c.call("ecr", operation, std::move(params));
  if (!done) co_return c.fail(done.error(), "updating");
  co_return true;
}

Task<bool> update(Context& c) {
  bool ok = true;
  if (c.changed("image_tag_mutability") || c.changed("image_tag_mutability_exclusion_filter"))
    ok = co_await put(c, "PutImageTagMutability");
  if (ok && c.changed("image_scanning_configuration")) ok = co_await put(c, "PutImageScanningConfiguration");
  if (!ok) co_return false;
  Json object = one_member("resourceArn", c.state["arn"]);
  ok = co_await update_tags(c, kTags, std::move(object));
  co_return ok;
}

Task<bool> remove(Context& c) {
  std::string name = c.text("id");
  Json params = one_member("repositoryName", name);
  params["force"] = flag_at(c.prior, "force_delete");
  ApiResult done = co_await c.call("ecr", "DeleteRepository", std::move(params));
  if (!done && is_code(done.error(), {"RepositoryNotFoundException"})) co_return true;
  if (!done && is_code(done.error(), {"RepositoryNotEmptyException"}))
    co_return c.fail("deleting",
                     "it has images. Delete them, or set force_delete = true, apply, and destroy again: that deletes "
                     "them with it");
  if (!done) co_return c.fail(done.error(), "deleting");
  bool ok = co_await wait_until_gone(c, kRepositories, name);
  co_return ok;
}

Task<bool> recover(Context& c) {
  std::string name = text_at(c.planned, "name");
  Result<Json, ApiError> found = co_await c.describe(kRepositories, name);
  if (!found) co_return c.fail(found.error(), "looking for");
  if (found->is_object() && made_since(c, text_at(*found, "createdAt"))) c.state["id"] = name;
  co_return true;
}

std::string filter_problem(const Json& config) {
  const Json& filters = config["image_tag_mutability_exclusion_filter"];
  if (filters.empty() || text_at(config, "image_tag_mutability").ends_with("_WITH_EXCLUSION")) return "";
  return "image_tag_mutability_exclusion_filter needs image_tag_mutability = \"IMMUTABLE_WITH_EXCLUSION\" or "
         "\"MUTABLE_WITH_EXCLUSION\".";
}

}  // namespace

ResourceType ecr_repository() {
  ResourceType type(HeldData{"the image repository"});
  type.name = "aws_ecr_repository";
  type.table = kTable;
  type.service = "ecr";
  type.title = "ECR Repository";
  type.tags = TagStyle::kOther;
  type.create = create;
  type.read = read;
  type.update = update;
  type.remove = remove;
  type.recover = recover;
  type.checks = {{"", "image_tag_mutability image_tag_mutability_exclusion_filter", filter_problem}};
  type.reads = "ecr:DescribeRepositories ecr:ListTagsForResource";
  type.changes =
      "ecr:CreateRepository ecr:DeleteRepository ecr:PutImageScanningConfiguration ecr:PutImageTagMutability "
      "ecr:TagResource ecr:UntagResource";
  return type;
}

}  // namespace terrace::aws::types::aws_ecr_repository
