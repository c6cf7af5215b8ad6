// The methods of etcd's API that Quorate calls, each with its messages. gRPC's generated clients
// have five variants of each method. All would be compiled, and four never used.
#pragma once

#include <adapters/etcd/rpc.pb.h>

#include <string>
#include <utility>

#include "adapters/etcd/errors.hpp"
#include "adapters/etcd/link.hpp"

namespace quorate::etcd {

namespace pb = ::etcdserverpb;

template <class Request, class Response>
struct Method {
    const char* path;
};

namespace methods {

inline constexpr Method<pb::RangeRequest, pb::RangeResponse> range{"/etcdserverpb.KV/Range"};
inline constexpr Method<pb::PutRequest, pb::PutResponse> put{"/etcdserverpb.KV/Put"};
inline constexpr Method<pb::DeleteRangeRequest, pb::DeleteRangeResponse> delete_range{
    "/etcdserverpb.KV/DeleteRange"};
inline constexpr Method<pb::TxnRequest, pb::TxnResponse> txn{"/etcdserverpb.KV/Txn"};
inline constexpr Method<pb::CompactionRequest, pb::CompactionResponse> compact{
    "/etcdserverpb.KV/Compact"};

inline constexpr Method<pb::MemberListRequest, pb::MemberListResponse> member_list{
    "/etcdserverpb.Cluster/MemberList"};
inline constexpr Method<pb::MemberAddRequest, pb::MemberAddResponse> member_add{
    "/etcdserverpb.Cluster/MemberAdd"};
inline constexpr Method<pb::MemberPromoteRequest, pb::MemberPromoteResponse> member_promote{
    "/etcdserverpb.Cluster/MemberPromote"};
inline constexpr Method<pb::MemberRemoveRequest, pb::MemberRemoveResponse> member_remove{
    "/etcdserverpb.Cluster/MemberRemove"};

inline constexpr Method<pb::StatusRequest, pb::StatusResponse> status{
    "/etcdserverpb.Maintenance/Status"};
inline constexpr Method<pb::AlarmRequest, pb::AlarmResponse> alarm{
    "/etcdserverpb.Maintenance/Alarm"};
inline constexpr Method<pb::DefragmentRequest, pb::DefragmentResponse> defragment{
    "/etcdserverpb.Maintenance/Defragment"};
inline constexpr Method<pb::HashKVRequest, pb::HashKVResponse> hash_kv{
    "/etcdserverpb.Maintenance/HashKV"};
inline constexpr Method<pb::MoveLeaderRequest, pb::MoveLeaderResponse> move_leader{
    "/etcdserverpb.Maintenance/MoveLeader"};
inline constexpr Method<pb::DowngradeRequest, pb::DowngradeResponse> downgrade{
    "/etcdserverpb.Maintenance/Downgrade"};
inline constexpr Method<pb::LeaseGrantRequest, pb::LeaseGrantResponse> lease_grant{
    "/etcdserverpb.Lease/LeaseGrant"};
inline constexpr Method<pb::LeaseTimeToLiveRequest, pb::LeaseTimeToLiveResponse> lease_time_to_live{
    "/etcdserverpb.Lease/LeaseTimeToLive"};
inline constexpr Method<pb::LeaseLeasesRequest, pb::LeaseLeasesResponse> lease_leases{
    "/etcdserverpb.Lease/LeaseLeases"};
inline constexpr Method<pb::AuthStatusRequest, pb::AuthStatusResponse> auth_status{
    "/etcdserverpb.Auth/AuthStatus"};
inline constexpr Method<pb::AuthUserRequest, pb::AuthenticateResponse> authenticate{
    "/etcdserverpb.Auth/Authenticate"};
inline constexpr Method<pb::AuthEmpty, pb::AuthEmpty> auth_enable{"/etcdserverpb.Auth/AuthEnable"};
inline constexpr Method<pb::AuthEmpty, pb::AuthEmpty> auth_disable{
    "/etcdserverpb.Auth/AuthDisable"};
inline constexpr Method<pb::AuthEmpty, pb::AuthUserListResponse> user_list{
    "/etcdserverpb.Auth/UserList"};
inline constexpr Method<pb::AuthNameRequest, pb::AuthUserGetResponse> user_get{
    "/etcdserverpb.Auth/UserGet"};
inline constexpr Method<pb::AuthUserRequest, pb::AuthEmpty> user_add{"/etcdserverpb.Auth/UserAdd"};
inline constexpr Method<pb::AuthUserRequest, pb::AuthEmpty> user_change_password{
    "/etcdserverpb.Auth/UserChangePassword"};
inline constexpr Method<pb::AuthNameRequest, pb::AuthEmpty> user_delete{
    "/etcdserverpb.Auth/UserDelete"};
inline constexpr Method<pb::AuthUserGrantRoleRequest, pb::AuthEmpty> user_grant_role{
    "/etcdserverpb.Auth/UserGrantRole"};
inline constexpr Method<pb::AuthNameRequest, pb::AuthEmpty> role_add{"/etcdserverpb.Auth/RoleAdd"};
inline constexpr Method<pb::AuthNameRequest, pb::AuthRoleGetResponse> role_get{
    "/etcdserverpb.Auth/RoleGet"};
inline constexpr Method<pb::AuthNameRequest, pb::AuthEmpty> role_delete{
    "/etcdserverpb.Auth/RoleDelete"};
inline constexpr Method<pb::AuthRoleGrantPermissionRequest, pb::AuthEmpty> role_grant_permission{
    "/etcdserverpb.Auth/RoleGrantPermission"};
inline constexpr Method<pb::AuthRoleRevokePermissionRequest, pb::AuthEmpty> role_revoke_permission{
    "/etcdserverpb.Auth/RoleRevokePermission"};
inline constexpr Method<pb::AuthEmpty, pb::AuthUserGetResponse> role_list{
    "/etcdserverpb.Auth/RoleList"};
// The answers of these are streams: use Link::read.
inline constexpr Method<pb::LeaseKeepAliveRequest, pb::LeaseKeepAliveResponse> lease_keep_alive{
    "/etcdserverpb.Lease/LeaseKeepAlive"};
inline constexpr Method<pb::WatchRequest, pb::WatchResponse> watch{"/etcdserverpb.Watch/Watch"};
inline constexpr Method<pb::SnapshotRequest, pb::SnapshotResponse> snapshot{
    "/etcdserverpb.Maintenance/Snapshot"};

}  // namespace methods

template <class Request, class Response>
Answer<Response> call(Link& link, Method<Request, Response> method, const Request& request,
                      gpr_timespec until) {
    auto answer = link.call(method.path, request.SerializeAsString(), until);
    if (auto* refused = std::get_if<Refused>(&answer)) return std::move(*refused);
    if (auto* unknown = std::get_if<Unknown>(&answer)) return std::move(*unknown);
    Response response;
    if (!response.ParseFromString(std::get<std::string>(answer)))
        return Unknown{std::string("received an invalid response to ") + method.path};
    return response;
}

// Converts the payload of an answer. A refusal or an unknown outcome stays as it is.
template <class T, class Response, class Make>
Answer<T> then(Answer<Response> answer, Make make) {
    if (auto* response = std::get_if<Response>(&answer)) return make(*response);
    if (auto* refusal = std::get_if<Refused>(&answer)) return std::move(*refusal);
    return std::move(std::get<Unknown>(answer));
}

}  // namespace quorate::etcd
