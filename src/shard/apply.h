// What each command does: one overload of apply() each, defined in the folder of its feature.
//
// An overload either returns the reply, which may be a refusal, or fails (kWouldBlock, kCorrupt,
// kIo), and then the entry has had no effect. All replicas must get the same result, so it may
// depend only on the context and the command.
//
// docs/HACKING.md has the steps for adding a command.
#pragma once

#include "base/check.h"
#include "shard/command.h"
#include "shard/context.h"

namespace drumlin::shard {

Result<Reply> apply(Context& c, const Put& put);
Result<Reply> apply(Context& c, const Delete& del);
Result<Reply> apply(Context& c, const PutIf& put);
Result<Reply> apply(Context& c, const DeleteIf& del);
Result<Reply> apply(Context& c, const PutLarge& put);
Result<Reply> apply(Context& c, const Append& append);
Result<Reply> apply(Context& c, const CompleteUpload& complete);
Result<Reply> apply(Context& c, const ReplaceMetadata& replace_metadata);
Result<Reply> apply(Context& c, const SetTags& set);
Result<Reply> apply(Context& c, const SetLock& set);
Result<Reply> apply(Context& c, const SetAcl& set);

Result<Reply> apply(Context& c, const Batch& batch);
Result<Reply> apply(Context& c, const Prepare& prepare);
Result<Reply> apply(Context& c, const Decide& decide);
Result<Reply> apply(Context& c, const Finish& finish);
Result<Reply> apply(Context& c, const Forget& forget);
Result<Reply> apply(Context& c, const Fence& fence);

Result<Reply> apply(Context& c, const BeginBody& begin);
Result<Reply> apply(Context& c, const DropBody& drop);
Result<Reply> apply(Context& c, const BeginUpload& begin);
Result<Reply> apply(Context& c, const PutPart& put);
Result<Reply> apply(Context& c, const AbortUpload& abort);

Result<Reply> apply(Context& c, const BeginCoding& begin);
Result<Reply> apply(Context& c, const FinishCoding& finish);
Result<Reply> apply(Context& c, const MoveSlot& move);
Result<Reply> apply(Context& c, const SwitchSlot& next);
Result<Reply> apply(Context& c, const ForgetFragments& forget);

Result<Reply> apply(Context& c, const CreateBucket& create);
Result<Reply> apply(Context& c, const ActivateBucket& activate);
Result<Reply> apply(Context& c, const BeginDelete& begin);
Result<Reply> apply(Context& c, const BeginOwnedDelete& begin);
Result<Reply> apply(Context& c, const DecideDelete& decide);
Result<Reply> apply(Context& c, const Configure& configure);
Result<Reply> apply(Context& c, const FinishRemove& finish);
Result<Reply> apply(Context& c, const FinishReopen& finish);

Result<Reply> apply(Context& c, const InstallRow& install);
Result<Reply> apply(Context& c, const CloseRowIfEmpty& close);
Result<Reply> apply(Context& c, const ReopenRow& reopen);
Result<Reply> apply(Context& c, const RemoveRow& remove);

Result<Reply> apply(Context& c, const CreateUser& create);
Result<Reply> apply(Context& c, const DeleteUser& remove);
Result<Reply> apply(Context& c, const SetUserState& set);
Result<Reply> apply(Context& c, const CreateKey& create);
Result<Reply> apply(Context& c, const DeleteKey& remove);
Result<Reply> apply(Context& c, const SetKeyState& set);
Result<Reply> apply(Context& c, const UpdateKey& update);
Result<Reply> apply(Context& c, const RecordKeyUses& record);
Result<Reply> apply(Context& c, const RecordSignIn& record);
Result<Reply> apply(Context& c, const Rename& rename);
Result<Reply> apply(Context& c, const PutPolicy& put);
Result<Reply> apply(Context& c, const DeletePolicy& remove);
Result<Reply> apply(Context& c, const CreateGroup& create);
Result<Reply> apply(Context& c, const DeleteGroup& remove);
Result<Reply> apply(Context& c, const AttachPolicy& attach);
Result<Reply> apply(Context& c, const JoinGroup& join);
Result<Reply> apply(Context& c, const CreateTenant& create);
Result<Reply> apply(Context& c, const DeleteTenant& remove);
Result<Reply> apply(Context& c, const SetQuota& set);
Result<Reply> apply(Context& c, const PutEntity& put);
Result<Reply> apply(Context& c, const DeleteProvider& remove);

Result<Reply> apply(Context& c, const Audit& audit);
Result<Reply> apply(Context& c, const CorrectTime& correct);
Result<Reply> apply(Context& c, const RaiseLevel& raise);
Result<Reply> apply(Context& c, const BeginCount& begin);
Result<Reply> apply(Context& c, const EndCount& end);
Result<Reply> apply(Context& c, const TrimFeed& trim);
Result<Reply> apply(Context& c, const ExpireObjects& expire);

Result<Reply> apply(Context& c, const LeaseFeed& lease);
Result<Reply> apply(Context& c, const AckFeed& ack);
Result<Reply> apply(Context& c, const ExtendLease& extend);
Result<Reply> apply(Context& c, const ResendEvent& resend);
Result<Reply> apply(Context& c, const BuildIndex& build);
Result<Reply> apply(Context& c, const DropIndex& drop);
Result<Reply> apply(Context& c, const ReleaseHeld& command);
Result<Reply> apply(Context& c, const RestoreUsers& restore);
Result<Reply> apply(Context& c, const PutRegistry& put);

Result<Reply> apply(Context& c, const ChangeSite& change);
Result<Reply> apply(Context& c, const SetSite& set);
Result<Reply> apply(Context& c, const TrimSiteFeed& trim);
Result<Reply> apply(Context& c, const BeginCopy& begin);
Result<Reply> apply(Context& c, const KeepCopy& keep);
Result<Reply> apply(Context& c, const Stage& stage);
Result<Reply> apply(Context& c, const Publish& publish);
Result<Reply> apply(Context& c, const DropStaged& drop);

Result<Reply> apply(Context& c, const NoteCopy& note);
Result<Reply> apply(Context& c, const ForgetRemovals& forget);
Result<Reply> apply(Context& c, const ChangeDoubts& change);

Result<Reply> apply(Context& c, const SetLabel& set);
Result<Reply> apply(Context& c, const BeginMove& begin);
Result<Reply> apply(Context& c, const FinishMove& finish);
Result<Reply> apply(Context& c, const BeginLocalCopy& begin);
Result<Reply> apply(Context& c, const KeepLocalCopy& keep);
Result<Reply> apply(Context& c, const NoteTierError& note);
Result<Reply> apply(Context& c, const ForgetRetired& forget);

Result<Reply> apply(Context& c, const ScanForPacks& scan);
Result<Reply> apply(Context& c, const HurryPacks& hurry);
Result<Reply> apply(Context& c, const BeginPack& begin);
Result<Reply> apply(Context& c, const KeepPack& keep);

template <int N>
Result<Reply> apply(Context& /*c*/, const Retired<N>& /*retired*/) {
  DRUMLIN_UNREACHABLE("decode_command() refuses retired kinds");
}

}  // namespace drumlin::shard
